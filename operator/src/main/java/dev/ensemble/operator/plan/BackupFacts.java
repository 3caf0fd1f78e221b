package dev.ensemble.operator.plan;

import com.fasterxml.jackson.databind.JsonNode;

import dev.ensemble.operator.api.Ensemble;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Map;

/// What an unfinished `EnsembleBackup` observes. Which facts matter depends on its Job.
///
/// `started` is always the creation time of the Job.
public sealed interface BackupFacts {
    /// @param pvcExists false if the destination names a PVC that is missing
    /// @param secretData the bucket's credentials; null if their Secret is missing, or was not read
    /// @param secretMissing whether that Secret is known to be missing
    record NoJob(
            boolean ensembleExists,
            boolean formed,
            boolean pvcExists,
            boolean secretMissing,
            @Nullable Map<String, String> secretData)
            implements BackupFacts {}

    /// A Job of the backup's name has another owner.
    record ForeignJob(@Nullable String started) implements BackupFacts {}

    /// @param pod name of the Job's newest pod; null if it has none
    /// @param waitingReason empty if Kubernetes gives none
    record Starting(@Nullable String started, @Nullable String pod, String waitingReason)
            implements BackupFacts {}

    /// The pod waits for a member to serve the backup, or is reading it.
    ///
    /// @param ensemble null if it was deleted
    /// @param members the members that respond
    record Running(@Nullable String started, @Nullable Ensemble ensemble, List<Member> members)
            implements BackupFacts {}

    /// @param message the pod's termination message; null if the pod is gone
    /// @param report that message as JSON; null if it is invalid
    /// @param file name of the backup's file
    record Complete(
            @Nullable String started,
            @Nullable String message,
            @Nullable JsonNode report,
            String file)
            implements BackupFacts {}

    /// @param message the pod's termination message; null if the pod is gone
    /// @param failure what Kubernetes reports
    record Failed(@Nullable String started, @Nullable String message, String failure)
            implements BackupFacts {}

    /// @param inSync whether it is in sync, serves clients and is not being drained
    /// @param voterCount number of voters in its configuration
    record Member(int myid, boolean leads, boolean observes, boolean inSync, int voterCount) {}
}
