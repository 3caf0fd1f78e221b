package dev.ensemble.operator.status;

import dev.ensemble.operator.plan.ConditionReason;
import dev.ensemble.operator.plan.Facts;
import dev.ensemble.operator.plan.Facts.Member;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/// Computes the condition `TLSReady`: whether connections are secured as the spec asks, with valid
/// certificates.
final class CertificateCondition {
    /// Report a certificate that expires this soon. The operator renews its own 30 days before they
    /// expire, so a shorter remaining time means that renewal does not work.
    private static final Duration WARN_BEFORE = Duration.ofDays(3);

    private CertificateCondition() {}

    /// @param rotation what the CA rotation is waiting for; null if none is in progress
    static ConditionState of(Facts facts, @Nullable String rotation, Instant now) {
        Facts.TlsProgress tls = facts.tls();
        if (tls.equals(Facts.TlsProgress.OFF)) {
            return ConditionState.trueBecause(ConditionReason.TLSOff, "TLS is not configured.");
        }
        List<String> expired = new ArrayList<>();
        List<String> expiring = new ArrayList<>();
        List<String> rejected = new ArrayList<>();
        List<String> unknown = new ArrayList<>();
        for (Member member : facts.expectedMembers()) {
            Facts.MemberReport report = member.report();
            Facts.CertificateInUse peer =
                    report == null ? null : report.certificates().peerCertificate();
            Facts.CertificateInUse client =
                    report == null ? null : report.certificates().clientCertificate();
            for (Facts.CertificateInUse certificate : Arrays.asList(peer, client)) {
                if (certificate == null) {
                    continue;
                }
                String until = "%s until %s".formatted(member.name(), certificate.notAfter());
                if (!now.isBefore(certificate.notAfter())) {
                    expired.add(until);
                } else if (!now.isBefore(certificate.notAfter().minus(WARN_BEFORE))) {
                    expiring.add(until);
                }
                if (certificate.rejection() != null) {
                    rejected.add(member.name() + ": " + certificate.rejection());
                }
            }
            if ((tls.current().peers().on() && peer == null)
                    || (tls.current().clients().on() && client == null)) {
                unknown.add(member.name());
            }
        }
        if (!expired.isEmpty()) {
            return ConditionState.falseBecause(
                    ConditionReason.CertificateExpired,
                    "Expired certificates: " + String.join("; ", expired));
        }
        if (!rejected.isEmpty()) {
            return ConditionState.falseBecause(
                    ConditionReason.CertificateRefused,
                    "Changed certificate files are rejected by " + String.join("; ", rejected));
        }
        if (!expiring.isEmpty()) {
            return ConditionState.falseBecause(
                    ConditionReason.CertificateExpiring,
                    "Certificates that expire soon: " + String.join("; ", expiring));
        }
        if (!tls.current().equals(tls.target())) {
            return ConditionState.falseBecause(
                    ConditionReason.TLSMoving,
                    "Now: %s. Changing to: %s."
                            .formatted(tls.current().says(), tls.target().says()));
        }
        if (!unknown.isEmpty()) {
            return ConditionState.unknownBecause(
                    ConditionReason.CertificatesUnknown,
                    "Not known which certificate is in use in " + String.join("; ", unknown));
        }
        return rotation == null
                ? ConditionState.trueBecause(
                        ConditionReason.CertificatesInUse,
                        "As the spec asks: %s.".formatted(tls.current().says()))
                : ConditionState.trueBecause(
                        ConditionReason.AuthorityRotating,
                        "The certificate authority is being replaced. Waiting for " + rotation);
    }
}
