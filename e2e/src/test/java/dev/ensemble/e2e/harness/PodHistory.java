package dev.ensemble.e2e.harness;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.Watch;
import io.fabric8.kubernetes.client.Watcher;
import io.fabric8.kubernetes.client.WatcherException;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/// Records each new pod of an ensemble in order of creation, so that a test can see in which order
/// members were restarted. Watches the API server on a thread of the client library.
public final class PodHistory implements AutoCloseable {
    /// @param uid distinguishes pods with the same name
    public record CreatedPod(String pod, String uid) {}

    private final List<CreatedPod> created = new ArrayList<>();
    private final Set<String> uids = new HashSet<>();
    private final Watch watch;

    /// @param name name of the ensemble
    public PodHistory(KubernetesClient client, String namespace, String name) {
        watch =
                client.pods()
                        .inNamespace(namespace)
                        .withLabel("app.kubernetes.io/instance", name)
                        .withLabel("app.kubernetes.io/name", "ensemble")
                        .watch(
                                new Watcher<Pod>() {
                                    @Override
                                    public void eventReceived(Action action, Pod pod) {
                                        add(pod);
                                    }

                                    @Override
                                    public void onClose(@Nullable WatcherException cause) {}
                                });
    }

    private synchronized void add(Pod pod) {
        if (uids.add(pod.getMetadata().getUid())) {
            created.add(new CreatedPod(pod.getMetadata().getName(), pod.getMetadata().getUid()));
        }
    }

    /// Returns all pods so far, oldest first.
    public synchronized List<CreatedPod> created() {
        return List.copyOf(created);
    }

    @Override
    public void close() {
        watch.close();
    }
}
