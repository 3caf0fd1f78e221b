package dev.ensemble.operator.controller.ensemble;

import dev.ensemble.operator.api.TlsStage;
import dev.ensemble.operator.certificates.CertificateIssuer;
import dev.ensemble.operator.certificates.CertificateRotation;
import dev.ensemble.operator.kube.Cluster;
import dev.ensemble.operator.plan.Facts;
import dev.ensemble.operator.plan.Facts.Diagnosis;
import dev.ensemble.operator.plan.Step;
import dev.ensemble.operator.resources.RenderContext;

import org.jspecify.annotations.Nullable;

import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;

/// Certificates of one ensemble during one reconciliation: those from cert-manager, and those from
/// the operator's own authority.
final class Certificates {
    private final Cluster cluster;
    private final CertificateIssuer issuer;
    private final Instant now;
    private final Consumer<String> onSigned;
    private CertManager.IssueState issueState = CertManager.IssueState.ISSUED;

    /// Whether a step was postponed because a certificate is missing.
    private boolean blocked;

    private @Nullable String rotationWait;

    /// True while certificates may need another step, although nothing else changes.
    private boolean busy;

    /// @param onSigned receives a description of each change, for an event
    Certificates(
            Cluster cluster, CertificateIssuer issuer, Instant now, Consumer<String> onSigned) {
        this.cluster = cluster;
        this.issuer = issuer;
        this.now = now;
        this.onSigned = onSigned;
    }

    /// Requests the certificates from cert-manager that the spec asks for.
    void requestFromCertManager(RenderContext context) {
        issueState = CertManager.request(cluster, context);
    }

    /// {@return whether cert-manager has issued all requested certificates}
    boolean isIssued() {
        return issueState.waitingFor() == null;
    }

    /// {@return a step that waits for cert-manager}
    Step waitForIssue() {
        blocked = true;
        return new Step.Wait(List.of(Objects.requireNonNull(issueState.waitingFor())));
    }

    /// {@return why a certificate that is needed now will not be issued; null if it will, or if
    /// none is needed}
    @Nullable Diagnosis problem(Facts.TlsProgress tls) {
        return blocked || !tls.current().equals(tls.target()) ? issueState.problem() : null;
    }

    /// Lets the operator's own authority sign the certificates that members need at this stage.
    ///
    /// @throws NameConflictException if a Secret of that name belongs to somebody else
    OperatorCa.UpdateResult sign(
            RenderContext context, TlsStage stage, CertificateRotation.LoadedCertificates loaded) {
        OperatorCa.UpdateResult outcome =
                new OperatorCa(cluster, issuer, context, now).update(stage, loaded);
        if (outcome.changes() != null) {
            onSigned.accept(outcome.changes());
        }
        return outcome;
    }

    /// Lets the operator's own authority renew or rotate certificates of running members. That
    /// restarts nobody, so it may happen in the same reconciliation as any other step. The
    /// exception is a step that restarts a member, since a member that restarts cannot report which
    /// certificates it has loaded.
    ///
    /// @param step step of this reconciliation
    /// @return the same step, or a wait for the change
    Step renew(RenderContext context, Facts facts, Step step) {
        busy = true;
        if (step instanceof Step.Restart || step instanceof Step.AdvanceTls) {
            return step;
        }
        OperatorCa.UpdateResult outcome =
                sign(context, context.tls().stage(), OperatorCa.loadedCertificates(facts));
        rotationWait = outcome.rotationWaitsFor();
        busy = rotationWait != null || outcome.changes() != null;
        if (!(step instanceof Step.Nothing)) {
            return step;
        }
        if (outcome.changes() != null) {
            return new Step.Wait(List.of("the new certificates to take effect"));
        }
        return rotationWait != null && outcome.waitsForMembers()
                ? new Step.Wait(List.of(rotationWait))
                : step;
    }

    /// {@return whether all certificates are issued and none is being renewed}
    boolean isSettled() {
        return isIssued() && !busy;
    }

    /// {@return what the next step of the authority's rotation waits for; null if no rotation is in
    /// progress}
    @Nullable String rotationWaitsFor() {
        return rotationWait;
    }
}
