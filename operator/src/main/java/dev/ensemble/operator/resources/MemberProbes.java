package dev.ensemble.operator.resources;

import static java.util.Objects.requireNonNullElse;

import dev.ensemble.operator.api.EnsembleSpec;
import dev.ensemble.operator.api.Probes;

import io.fabric8.kubernetes.api.model.IntOrString;
import io.fabric8.kubernetes.api.model.Probe;
import io.fabric8.kubernetes.api.model.ProbeBuilder;

import org.jspecify.annotations.Nullable;

/// The probes of a member's container, with the timing of `spec.probes`.
final class MemberProbes {
    private static final Probes DEFAULTS = new Probes(null, null, null);

    private MemberProbes() {}

    /// By default a member may load its data for 10 minutes before kubelet restarts it.
    static Probe startup(EnsembleSpec spec) {
        return probe("/startupz", requireNonNullElse(spec.probes(), DEFAULTS).startup(), 1, 600, 2);
    }

    static Probe readiness(EnsembleSpec spec) {
        return probe("/readyz", requireNonNullElse(spec.probes(), DEFAULTS).readiness(), 2, 2, 2);
    }

    static Probe liveness(EnsembleSpec spec) {
        return probe("/livez", requireNonNullElse(spec.probes(), DEFAULTS).liveness(), 10, 6, 5);
    }

    private static Probe probe(
            String path,
            Probes.@Nullable Timing given,
            int periodSeconds,
            int failureThreshold,
            int timeoutSeconds) {
        Probes.Timing timing = requireNonNullElse(given, new Probes.Timing(null, null, null, null));
        return new ProbeBuilder()
                .withNewHttpGet()
                .withPath(path)
                .withPort(new IntOrString("admin"))
                .withScheme("HTTP")
                .endHttpGet()
                .withInitialDelaySeconds(timing.initialDelaySeconds())
                .withPeriodSeconds(requireNonNullElse(timing.periodSeconds(), periodSeconds))
                .withFailureThreshold(
                        requireNonNullElse(timing.failureThreshold(), failureThreshold))
                .withSuccessThreshold(1)
                .withTimeoutSeconds(requireNonNullElse(timing.timeoutSeconds(), timeoutSeconds))
                .build();
    }
}
