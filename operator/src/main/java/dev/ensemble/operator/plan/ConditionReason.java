package dev.ensemble.operator.plan;

/// Reasons of the conditions of an `Ensemble`. The list is complete, so programs can rely on it.
public enum ConditionReason {
    AllMembersReady("Ready: all members are ready, in sync and up to date."),
    Forming(
            "Ready, QuorumAvailable, FullyReplicated, MembershipStable, DisruptionAllowed: the"
                    + " ensemble has not formed yet; it does once every member has been seen."),
    NoQuorum(
            "Ready, QuorumAvailable, FullyReplicated, MembershipStable, DisruptionAllowed: no"
                    + " leader has a quorum."),
    MembersUnreachable(
            "QuorumAvailable, FullyReplicated, MembershipStable,"
                    + " DisruptionAllowed: the operator reaches too few members to"
                    + " tell."),
    Hibernated(
            "Ready, QuorumAvailable, FullyReplicated, UpToDate, MembershipStable,"
                + " DisruptionAllowed, SuperUserReady: spec.hibernate is set, so no member runs."),
    MemberNotReady("Ready: a member is missing, starting or not ready."),
    MemberMissing(
            "FullyReplicated, MembershipStable, DisruptionAllowed: a"
                    + " voter is not in sync, or the leader reports for another"
                    + " reason that none is safe to stop."),
    NotUpToDate("Ready: the members do not match the spec yet."),
    Scaling(
            "Ready, FullyReplicated, MembershipStable: the number of"
                    + " voters is changing to spec.replicas, or the number of"
                    + " observers to spec.observers.replicas."),
    LearnerSyncing("MembershipStable: new members follow without a vote until they have all data."),
    ReconfigPending("MembershipStable: a change of the configuration is not committed yet."),
    NoRedundancy("DisruptionAllowed: with one voter, clients wait whenever it restarts."),
    QuorumPresent("QuorumAvailable, DisruptionAllowed: a leader has a quorum."),
    AllVotersSynced("FullyReplicated, MembershipStable: every voter is in sync."),
    AllCurrent("UpToDate: every member matches the spec."),
    RollingRestart("UpToDate: members are being restarted one by one."),
    ManualUpdate(
            "UpToDate: spec.update.strategy is Manual, and the restarts"
                    + " must be approved with the annotation shown in the message."),
    CanaryFailed(
            "UpToDate: the member that was restarted first with the changed spec does not become"
                    + " ready; no other member is restarted. Correct the spec: this member gets it"
                    + " first."),
    MemberNotBack(
            "UpToDate: a restarted member crashes or is not ready within spec.update.memberTimeout;"
                    + " no other member is restarted."),
    ConfigReloading(
            "UpToDate: members load the changed configuration without a restart, within about two"
                    + " minutes."),
    ConfigNotLoaded(
            "UpToDate: a member does not load the changed configuration;"
                    + " the message shows which and why."),
    ConfigUnknown("UpToDate: it is not known which configuration is in effect" + " in a member."),
    VolumesAsWanted("StorageHealthy: every volume has the size that the spec requests."),
    VolumeGrowing("StorageHealthy: a volume is still being resized."),
    VolumesReplacing("StorageHealthy: members get new volumes, one at a time."),
    ReplacementImpossible(
            "StorageHealthy: a voter needs new volumes, but there are fewer than 3 voters."),
    GrowthRefused(
            "StorageHealthy: Kubernetes refuses to let a volume grow, usually because its"
                    + " StorageClass does not allow it."),
    VolumeDeleting(
            "StorageHealthy: somebody has deleted a PVC that a member uses; its data is lost when"
                    + " the pod ends."),
    StartedEmpty("DataSourceMatches: the ensemble started without data."),
    BootstrapUsed(
            "DataSourceMatches: the ensemble started with the data that spec.bootstrap names."),
    ExistingVolumes(
            "DataSourceMatches: the Ensemble continues with the PVCs of an earlier one of this"
                    + " name."),
    BootstrapIgnored(
            "DataSourceMatches: the PVCs already held data, so spec.bootstrap was not used."),
    Recovered("DataSourceMatches: an EnsembleRecovery has chosen or replaced the data."),
    TreeWithinLimit("MemoryHealthy: the tree uses less than 80 % of its memory limit."),
    TreeNearLimit(
            "MemoryHealthy: the tree uses 80 % of its memory limit or more; all writes still"
                    + " succeed."),
    TreeFull(
            "MemoryHealthy: the tree has reached its memory limit, and writes that grow it are"
                    + " rejected."),
    QuotasOvercommitted(
            "MemoryHealthy: the quotas of the tenants add up to more than the tree's memory"
                    + " limit."),
    TLSOff("TLSReady: TLS is not configured."),
    CertificatesInUse("TLSReady: connections are secured as the spec asks."),
    AuthorityRotating(
            "TLSReady: the operator is replacing its certificate authority and waits until members"
                    + " and clients trust the new one."),
    TLSMoving("TLSReady: the members are changing to the TLS settings of the spec, step by step."),
    CertificateExpired("TLSReady: a certificate that is in use has expired."),
    CertificateExpiring("TLSReady: a certificate that is in use expires within three days."),
    CertificateRefused(
            "TLSReady: a member rejects the changed certificate files and still uses the old"
                    + " ones."),
    CertificatesUnknown("TLSReady: it is not known which certificate a member uses."),
    NoSuperUser("SuperUserReady: spec.auth.superUser is not set."),
    SuperUserKnown("SuperUserReady: every member has read the superuser's Secret."),
    SuperUserMissing(
            "SuperUserReady: the Secret of the superuser does not exist,"
                    + " or its content is invalid; nobody can log in as the"
                    + " superuser."),
    SuperUserUnknown("SuperUserReady: it is not known whether a member has read the Secret."),
    Balanced(
            "ClientsBalanced: the rebalancing after the last restart or scaling has spread the"
                    + " sessions evenly."),
    RebalancePending(
            "ClientsBalanced: a rebalancing is due, or was interrupted; the message shows what it"
                    + " waits for."),
    Rebalancing("ClientsBalanced: idle clients are being moved."),
    Uneven(
            "ClientsBalanced: the remaining clients cannot be moved, or do not choose the members"
                    + " with fewer clients."),
    SessionLost(
            "ClientsBalanced: a client did not resume its session. No more are moved until a member"
                    + " restarts, joins or leaves."),
    RebalanceUnsupported("ClientsBalanced: a member runs a release that cannot rebalance clients."),
    BackupFresh("BackupCurrent: the latest backup that was due is complete and verified."),
    BackupNotDue("BackupCurrent: no backup has been due for an hour yet."),
    BackupOverdue(
            "BackupCurrent: a backup that was due more than an hour ago is not complete; the"
                    + " message names the schedule and the cause."),
    BackupsSuspended("BackupCurrent: every schedule is suspended, so nothing is due."),
    Settled("Progressing: there is nothing to do."),
    Working("Progressing: the operator has just completed a step."),
    Waiting("Progressing: something must become true before the next step."),
    MajorityBlank(
            "RecoveryRequired, Stalled: a majority of the members have empty disks, although the"
                    + " ensemble has formed before."),
    LogsDamaged(
            "RecoveryRequired, Stalled: all voters run, but their logs are damaged, and none has a"
                    + " good copy of some writes that may have been acknowledged."),
    DataPresent("RecoveryRequired: no majority has lost its data, as far as is known."),
    Valid("SpecValid: the spec is valid."),
    Invalid(
            "SpecValid, UpToDate, Ready, Stalled: the spec is invalid;"
                    + " the members keep running as before."),
    NotStalled("Stalled: no manual intervention is known to be needed."),
    Paused("Paused, UpToDate: spec.paused is set, and the operator changes nothing."),
    NotPaused("Paused: spec.paused is not set."),
    StorageClassMissing("Ready: the StorageClass of a PVC does not exist."),
    VolumePending("Ready: a PVC is not bound."),
    ImagePullFailed("Ready: a node cannot pull the server's image."),
    SecretMissing("Ready: a Secret or ConfigMap that a pod refers to does not exist."),
    CertManagerMissing(
            "Ready, Stalled: spec.tls names an issuer of cert-manager, but its CRDs are not"
                    + " installed."),
    Unschedulable("Ready: a member's pod cannot be scheduled on any node."),
    PodRefused("Ready: Kubernetes refuses to create a pod (quota, admission, permission)."),
    CrashLooping("Ready: a member crashes soon after each start."),
    PermissionDenied("Ready: the operator lacks a permission that it needs."),
    ApiError("Ready: the API server rejected or failed a request of the operator."),
    NameConflict(
            "Ready, Stalled: an object that does not belong to the"
                    + " ensemble has a name that the ensemble needs; the message"
                    + " shows which."),
    AwaitingDeletion(
            "Ready: objects of an earlier Ensemble of this name are still being deleted. A PVC"
                    + " stays as long as any pod names it."),
    ForeignData(
            "Ready, Stalled: the PVCs hold data of different ensembles,"
                    + " or are copies of the PVCs of another Ensemble."),
    RestoreFailed(
            "Ready, Stalled: the backup or copied volume that the ensemble starts with"
                    + " could not be restored; the message gives the reason."),
    ImportFailed(
            "Ready, Stalled: the data of ZooKeeper that the ensemble"
                    + " starts with could not be imported; the message gives the"
                    + " reason and the fix."),
    RestoringInPlace(
            "Ready: an EnsembleRecovery is replacing the members' data"
                    + " with a backup; no member may run until that is done.");

    private final String meaning;

    ConditionReason(String meaning) {
        this.meaning = meaning;
    }

    /// Returns the conditions that have this reason, and its meaning.
    public String meaning() {
        return meaning;
    }
}
