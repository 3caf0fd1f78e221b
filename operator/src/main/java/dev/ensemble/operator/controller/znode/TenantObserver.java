package dev.ensemble.operator.controller.znode;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.controller.Environment;
import dev.ensemble.operator.kube.ApiErrors;
import dev.ensemble.operator.memberclient.Audience;
import dev.ensemble.operator.memberclient.EnsembleClient;
import dev.ensemble.operator.memberclient.MemberStatus;

import io.fabric8.kubernetes.api.model.Namespace;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.Pod;

import org.jspecify.annotations.Nullable;

import java.net.URI;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/// Reads what both tenant controllers need: the leader, and the labels of namespaces.
record TenantObserver(Environment environment, EnsembleClient members) {
    /// @param root root URI of its admin port
    record Leader(URI root, Audience audience) {}

    /// Returns null if no member reports being the leader.
    @Nullable Leader leader(Ensemble ensemble) {
        String id = ensemble.getStatus() == null ? null : ensemble.getStatus().ensembleId();
        if (id == null) {
            return null;
        }
        ObjectMeta meta = ensemble.getMetadata();
        List<Pod> pods =
                environment
                        .reader()
                        .list(Pod.class, meta.getNamespace(), Labels.selector(meta.getName()));
        Map<Integer, URI> roots = environment.voterRoots(ensemble, pods);
        return members.knownStatus(roots).values().stream()
                .filter(each -> each.leads() && each.serving() && id.equals(each.ensembleId()))
                // If two members claim to lead, the one with the later epoch is right.
                .max(Comparator.comparingLong(MemberStatus::epoch))
                .map(each ->
                        new Leader(
                                Objects.requireNonNull(roots.get(each.myid())),
                                Audience.of(ensemble, id)))
                .orElse(null);
    }

    /// Returns null if the namespace does not exist or may not be read, as with `watchNamespaces`.
    @Nullable Map<String, String> labels(String namespace) {
        Namespace found =
                ApiErrors.unlessForbidden(
                        () -> environment.reader().get(Namespace.class, null, namespace));
        return found == null
                ? null
                : Objects.requireNonNullElse(found.getMetadata().getLabels(), Map.of());
    }
}
