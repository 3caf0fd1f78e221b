package dev.ensemble.operator.controller.ensemble;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.Labels;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.client.KubernetesClient;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;

/// Decides when the next reconciliation of an ensemble may look at the informers' caches, and when
/// it must read all objects from the API server. Thread-safe.
///
/// An ensemble at rest costs at most one request a minute. Each check reads one object: in turn the
/// `Ensemble`, since after a connection was lost without notice the cache may be minutes behind,
/// and the Secret with the members' keys, which has no informer.
final class CachePolicy {
    /// Time between two checks. Together with a full read of about ten requests an hour this stays
    /// below one request a minute.
    private static final Duration CHECK = Duration.ofSeconds(75);

    /// Time between two full reads, in which certificates that are due are renewed.
    private static final Duration FULL = Duration.ofHours(1);

    private final KubernetesClient client;
    private final Map<String, LastRead> reads = new ConcurrentHashMap<>();

    /// The latest full read of one ensemble. Used by one reconciliation at a time.
    private static final class LastRead {
        private final @Nullable Long generation;
        private final boolean ownKeys;
        private final Instant nextFull;
        private Instant nextCheck;
        private boolean keysAreNext = true;
        private @Nullable String keysVersion;

        LastRead(@Nullable Long generation, boolean ownKeys, Instant now) {
            this.generation = generation;
            this.ownKeys = ownKeys;
            this.nextFull = now.plus(FULL);
            this.nextCheck = now.plus(CHECK);
        }
    }

    CachePolicy(KubernetesClient client) {
        this.client = client;
    }

    /// {@return whether the caches are good enough for a look at this ensemble}
    boolean mayUseCaches(Ensemble cached, Instant now) {
        LastRead last = reads.get(cached.getMetadata().getUid());
        if (last == null
                || !Objects.equals(last.generation, cached.getMetadata().getGeneration())
                || !now.isBefore(last.nextFull)) {
            return false;
        }
        if (now.isBefore(last.nextCheck)) {
            return true;
        }
        last.nextCheck = now.plus(CHECK);
        boolean keys = last.ownKeys && last.keysAreNext;
        last.keysAreNext = !last.keysAreNext;
        return keys ? isSameSecret(cached, last) : isSameEnsemble(cached);
    }

    private boolean isSameEnsemble(Ensemble cached) {
        Ensemble current =
                client.resources(Ensemble.class)
                        .inNamespace(cached.getMetadata().getNamespace())
                        .withName(cached.getMetadata().getName())
                        .get();
        return current != null && version(current).equals(version(cached));
    }

    /// The first check after a full read only records the version: the full read itself has
    /// repaired what was wrong.
    private boolean isSameSecret(Ensemble cached, LastRead last) {
        HasMetadata current =
                client.secrets()
                        .inNamespace(cached.getMetadata().getNamespace())
                        .withName(Labels.keys(cached.getMetadata().getName()))
                        .get();
        if (current == null) {
            return false;
        }
        String before = last.keysVersion;
        last.keysVersion = version(current);
        return before == null || before.equals(last.keysVersion);
    }

    private static String version(HasMetadata object) {
        return String.valueOf(object.getMetadata().getResourceVersion());
    }

    /// Records a reconciliation that has read all objects.
    ///
    /// @param resource the Ensemble as it was read
    void record(Ensemble resource, Reconciliation done, Instant now) {
        String uid = resource.getMetadata().getUid();
        if (done.mayContinueWithCaches()) {
            reads.put(
                    uid,
                    new LastRead(
                            resource.getMetadata().getGeneration(),
                            done.issuesCertificates(),
                            now));
        } else {
            reads.remove(uid);
        }
    }

    /// Forgets a deleted Ensemble.
    void forget(Ensemble resource) {
        reads.remove(resource.getMetadata().getUid());
    }
}
