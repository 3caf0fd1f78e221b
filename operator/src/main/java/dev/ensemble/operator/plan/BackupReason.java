package dev.ensemble.operator.plan;

/// Reasons in the status of an `EnsembleBackup`. The list is complete, so programs can rely on it.
public enum BackupReason {
    EnsembleMissing("Pending: there is no Ensemble of that name in this namespace."),
    NotFormed("Pending: the ensemble has not formed yet, so there is nothing to back up."),
    ClaimMissing("Pending: the PVC of the destination does not exist."),
    SecretMissing(
            "Pending: the Secret with the credentials of the bucket does not exist, or lacks one"
                    + " of them."),
    JobRefused("Pending: the API server rejects the Job; the message gives" + " the reason."),
    PodStarting(
            "Running: the Job's pod does not run yet; the message shows" + " what it waits for."),
    NoMember("Running: no follower or observer is in sync, so none can send a backup."),
    Taking("Running: a member is sending a backup to the Job's pod, which verifies it."),
    Verified("Complete: the backup is in its destination, and a trial restore succeeded."),
    JobFailed("Failed: all attempts of the Job failed; the message gives the reason."),
    ReportLost(
            "Failed: the Job has finished and its pod is gone, so its"
                    + " result is not known. The destination may contain its file.");

    private final String meaning;

    BackupReason(String meaning) {
        this.meaning = meaning;
    }

    /// Returns the phase that has this reason, and its meaning. The documentation's table is
    /// generated from it.
    public String meaning() {
        return meaning;
    }
}
