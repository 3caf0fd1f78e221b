package dev.ensemble.operator.controller.ensemble;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.api.TlsStage;
import dev.ensemble.operator.kube.ClusterReader;
import dev.ensemble.operator.plan.Decision;
import dev.ensemble.operator.resources.RenderContext;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Secret;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;

/// Decides when a reconciliation may use the informers' caches, and when it must read all objects
/// from the API server. Thread-safe.
///
/// An idle ensemble costs at most one request per minute. Each check reads one object, alternating
/// between the `Ensemble`, because the cache may be minutes behind after a silently lost
/// connection, and the Secret with the members' keys, which has no informer.
final class CachePolicy {
    /// Time between two checks. Together with an hourly full read of about ten requests, this stays
    /// below one request per minute.
    private static final Duration CHECK = Duration.ofSeconds(75);

    /// Time between two full reads, which also renew certificates that are due.
    private static final Duration FULL = Duration.ofHours(1);

    private final Map<String, LastRead> reads = new ConcurrentHashMap<>();

    /// The latest full read of one ensemble. Used by one reconciliation at a time.
    private static final class LastRead {
        private final @Nullable Long generation;
        private final boolean ownKeys;
        private final List<String> loadBalancers;
        private final Instant nextFull;
        private Instant nextCheck;
        private boolean keysAreNext = true;
        private @Nullable String keysVersion;

        LastRead(
                @Nullable Long generation,
                boolean ownKeys,
                List<String> loadBalancers,
                Instant now) {
            this.loadBalancers = loadBalancers;
            this.generation = generation;
            this.ownKeys = ownKeys;
            this.nextFull = now.plus(FULL);
            this.nextCheck = now.plus(CHECK);
        }
    }

    /// Returns whether a reconciliation may begin with the caches.
    boolean mayUse(Ensemble cached, ClusterReader reader, Instant now) {
        LastRead last = reads.get(cached.getMetadata().getUid());
        if (last == null
                || cached.isMarkedForDeletion()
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
        return keys ? isSameSecret(cached, reader, last) : isSameEnsemble(cached, reader);
    }

    /// Returns whether a decision based on the caches may be reported as is. Any problem needs a
    /// full read: its cause may be a missing Secret, which the operator has to recreate.
    boolean isSufficient(Observation seen, Decision decision) {
        LastRead last = reads.get(seen.resource().getMetadata().getUid());
        return last != null
                // The certificates must follow the addresses of the load balancers.
                && last.loadBalancers.equals(seen.context().clients().loadBalancers())
                && !decision.acts()
                && decision.problem() == null
                && seen.situation().members().allMembers().stream()
                        .noneMatch(each -> each.pod() != null && each.pod().diagnosis() != null);
    }

    /// Allows the caches for the next reconciliations, unless something is in progress that shows
    /// only in objects without an informer.
    void recordFullRead(Observation seen, Decision decision) {
        RenderContext context = seen.context();
        TlsStage stage = context.tls().stage();
        boolean awaitsKeyEncryption =
                context.tls().podsWithoutPasswordLeft() && !context.keyOwners(stage).isEmpty();
        boolean awaitsFirstData =
                context.spec().bootstrap() != null && context.bootstrappedAt() == null;
        Ensemble resource = seen.resource();
        if (decision.acts()
                || decision.problem() != null
                || awaitsKeyEncryption
                || awaitsFirstData
                || !seen.situation().certificates().isSettled()) {
            forget(resource);
        } else {
            reads.put(
                    resource.getMetadata().getUid(),
                    new LastRead(
                            resource.getMetadata().getGeneration(),
                            !context.certificateNames(stage).isEmpty(),
                            context.clients().loadBalancers(),
                            seen.now()));
        }
    }

    void forget(Ensemble resource) {
        reads.remove(resource.getMetadata().getUid());
    }

    private static boolean isSameEnsemble(Ensemble cached, ClusterReader reader) {
        Ensemble current =
                reader.ensemble(
                        cached.getMetadata().getNamespace(), cached.getMetadata().getName());
        return current != null && version(current).equals(version(cached));
    }

    /// The first check after a full read only records the version: the full read itself has
    /// repaired what was wrong.
    private static boolean isSameSecret(Ensemble cached, ClusterReader reader, LastRead last) {
        Secret current =
                reader.secret(
                        cached.getMetadata().getNamespace(),
                        Labels.keys(cached.getMetadata().getName()));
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
}
