package dev.ensemble.operator.controller.ensemble;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.EnsembleStatus;
import dev.ensemble.operator.kube.ClusterReader;
import dev.ensemble.operator.kube.ClusterSnapshot;
import dev.ensemble.operator.kube.ClusterWriter;
import dev.ensemble.operator.kube.VolumeOwners;
import dev.ensemble.operator.plan.Decision;
import dev.ensemble.operator.plan.EnsemblePlan;
import dev.ensemble.operator.plan.RetentionPlan;
import dev.ensemble.operator.plan.Step;

import org.jspecify.annotations.Nullable;

import java.time.Instant;
import java.time.temporal.ChronoUnit;

/// One reconciliation of one Ensemble: observe, decide, execute one step, report. An exception or a
/// process exit may interrupt it at any point: it keeps no progress, and the next one starts from
/// the cluster's state.
record Reconciliation(Dependencies dependencies, ClusterReader reader, ClusterWriter writer) {
    /// @param resource the Ensemble as it was read
    /// @param settled whether nothing remains to be done
    record Result(Ensemble resource, EnsembleStatus status, boolean settled) {}

    /// Returns the new status; null if the Ensemble is gone or being deleted.
    ///
    /// @param cached the Ensemble from the informer's cache
    @Nullable Result run(Ensemble cached) {
        Instant now = dependencies.clock().instant().truncatedTo(ChronoUnit.SECONDS);
        Observer observer = new Observer(dependencies, reader, now);
        CachePolicy caches = dependencies.cachePolicy();

        // An idle ensemble costs no requests: its status comes from the caches.
        if (caches.mayUse(cached, reader, now)) {
            Observation seen = observer.fromCaches(cached);
            Decision decision = decide(seen);
            if (caches.isSufficient(seen, decision)) {
                return report(seen, decision);
            }
        }

        // The operator never acts on a cache. After a silently lost connection it could show a
        // spec that has since been corrected or paused.
        Ensemble current =
                reader.ensemble(
                        cached.getMetadata().getNamespace(), cached.getMetadata().getName());
        if (current == null) {
            return null;
        }
        if (current.isMarkedForDeletion()) {
            continueDeletion(current);
            return null;
        }
        Observation seen = observer.fromApiServer(current);
        Decision decision = decide(seen);
        caches.recordFullRead(seen, decision);
        Decision outcome =
                new StepExecutor(new Execution(dependencies, reader, writer, seen))
                        .execute(decision);
        return report(seen, outcome);
    }

    /// The objects are read after the Ensemble. In the other order, an orphaning could both begin
    /// and end between the two reads, and look like a cascading deletion.
    private void continueDeletion(Ensemble resource) {
        ClusterSnapshot snapshot =
                reader.snapshot(
                        resource.getMetadata().getNamespace(), resource.getMetadata().getName());
        Step.Retention step =
                RetentionPlan.next(new VolumeOwners(resource, snapshot).retention(false));
        if (step != null) {
            new RetentionSteps(dependencies, writer, resource).execute(step);
        }
    }

    private Decision decide(Observation seen) {
        return EnsemblePlan.decide(seen.situation(), dependencies.memberPlan());
    }

    private Result report(Observation seen, Decision outcome) {
        return new Result(
                seen.resource(),
                new Reporter(dependencies, reader, writer, seen).report(outcome),
                outcome.step() instanceof Step.Nothing && outcome.problem() == null);
    }
}
