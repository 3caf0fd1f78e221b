package dev.ensemble.operator.status;

/// Reasons of the conditions of an `EnsembleZnode`. The list is complete, so programs can rely on
/// it.
public enum ZnodeReason {
    Provided(
            ReadyConditions.Outcome.READY,
            "the znode exists, and the Secret has what the application needs"),
    EnsembleMissing(
            ReadyConditions.Outcome.IN_PROGRESS,
            "there is no Ensemble of that name and namespace, or the operator may not read it"),
    NoLeader(
            ReadyConditions.Outcome.IN_PROGRESS,
            "no leader of the ensemble responds, or it cannot make the"
                    + " change now; the message gives the reason"),
    UpdatingAcls(
            ReadyConditions.Outcome.IN_PROGRESS,
            "the ACLs of existing znodes are being updated for a new or" + " an expired password"),
    Deleting(ReadyConditions.Outcome.IN_PROGRESS, "the data is being deleted"),
    NotAllowed(
            ReadyConditions.Outcome.STALLED,
            "spec.znodes.namespaceSelector of the Ensemble does not admit this namespace, or"
                    + " spec.znodes.revoked names this tenant"),
    IdentityNotAllowed(
            ReadyConditions.Outcome.STALLED,
            "an entry of spec.identities matches nothing in spec.znodes.allowedIdentities of the"
                    + " Ensemble"),
    AccessRevoked(
            ReadyConditions.Outcome.STALLED,
            "the Ensemble no longer admits the namespace, the tenant or one of its identities: all"
                    + " access is denied, and the data is kept"),
    PathNotAllowed(
            ReadyConditions.Outcome.STALLED,
            "the path is neither below /NAMESPACE nor in spec.znodes.extraPaths of the Ensemble"),
    PathNotAvailable(
            ReadyConditions.Outcome.STALLED,
            "the path belongs to another EnsembleZnode, or already exists, or the namespace has"
                    + " reached spec.znodes.maxPerNamespace, or the quota does not fit with"
                    + " quotaOvercommit=false; the message shows which"),
    SecretConflict(
            ReadyConditions.Outcome.STALLED,
            "a Secret of that name exists and does not belong to this resource"),
    SecretForbidden(
            ReadyConditions.Outcome.STALLED, "the operator may not read or write Secrets here"),
    ServerTooOld(
            ReadyConditions.Outcome.STALLED,
            "the release or the feature level of the members does not support EnsembleZnodes, or"
                    + " the limits or identities of this one");

    private final ReadyConditions.Outcome outcome;
    private final String meaning;

    ZnodeReason(ReadyConditions.Outcome outcome, String meaning) {
        this.outcome = outcome;
        this.meaning = meaning;
    }

    /// {@return the state of the resource that has this reason}
    public ReadyConditions.Outcome outcome() {
        return outcome;
    }

    /// {@return the meaning; the documentation's table is made of it}
    public String meaning() {
        return meaning;
    }
}
