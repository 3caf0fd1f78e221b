package dev.ensemble.operator.plan;

/// Reasons of the conditions of an `EnsembleZnode`. The list is complete, so programs can rely on
/// it.
public enum ZnodeReason {
    Provided(Readiness.READY, "the znode exists, and the Secret has what the application needs"),
    EnsembleMissing(
            Readiness.IN_PROGRESS,
            "there is no Ensemble of that name and namespace, or the operator may not read it"),
    NoLeader(
            Readiness.IN_PROGRESS,
            "no leader of the ensemble responds, or it cannot make the"
                    + " change now; the message gives the reason"),
    UpdatingAcls(
            Readiness.IN_PROGRESS,
            "the ACLs of existing znodes are being updated for a new or" + " an expired password"),
    Deleting(Readiness.IN_PROGRESS, "the data is being deleted"),
    NotAllowed(
            Readiness.STALLED,
            "spec.znodes.namespaceSelector of the Ensemble does not admit this namespace, or"
                    + " spec.znodes.revoked names this tenant"),
    IdentityNotAllowed(
            Readiness.STALLED,
            "an entry of spec.identities matches nothing in spec.znodes.allowedIdentities of the"
                    + " Ensemble"),
    AccessRevoked(
            Readiness.STALLED,
            "the Ensemble no longer admits the namespace, the tenant or one of its identities: all"
                    + " access is denied, and the data is kept"),
    PathNotAllowed(
            Readiness.STALLED,
            "the path is neither below /NAMESPACE nor in spec.znodes.extraPaths of the Ensemble"),
    PathNotAvailable(
            Readiness.STALLED,
            "the path belongs to another EnsembleZnode, or already exists, or the namespace has"
                    + " reached spec.znodes.maxPerNamespace, or the quota does not fit with"
                    + " quotaOvercommit=false; the message shows which"),
    SecretConflict(
            Readiness.STALLED, "a Secret of that name exists and does not belong to this resource"),
    SecretForbidden(Readiness.STALLED, "the operator may not read or write Secrets here"),
    ServerTooOld(
            Readiness.STALLED,
            "the release or the feature level of the members does not support EnsembleZnodes, or"
                    + " the limits or identities of this one");

    private final Readiness readiness;
    private final String meaning;

    ZnodeReason(Readiness readiness, String meaning) {
        this.readiness = readiness;
        this.meaning = meaning;
    }

    /// Returns the state of the resource that has this reason.
    public Readiness readiness() {
        return readiness;
    }

    /// Returns the meaning. The documentation's table is generated from it.
    public String meaning() {
        return meaning;
    }
}
