package dev.ensemble.operator.controller.ensemble;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.certificates.CertificateIssuer;
import dev.ensemble.operator.kube.EventRecorder;
import dev.ensemble.operator.kube.RetryBackoff;
import dev.ensemble.operator.memberclient.EnsembleClient;
import dev.ensemble.operator.plan.Facts;
import dev.ensemble.operator.plan.Step;
import dev.ensemble.operator.resources.EnsembleObjects;
import dev.ensemble.operator.resources.InvalidSpecException;
import dev.ensemble.operator.resources.RenderContext;

import java.time.Clock;
import java.util.function.Function;

/// The collaborators that all reconciliations share.
///
/// @param defaults values for fields that a spec omits
/// @param memberPlan chooses the members' step; the simulation passes faulty variants
record Dependencies(
        FactsReader factsReader,
        EventRecorder events,
        EnsembleMetrics metrics,
        RetryBackoff backoff,
        CachePolicy cachePolicy,
        Clock clock,
        RenderContext.OperatorDefaults defaults,
        CertificateIssuer certificateIssuer,
        Renderer renderer,
        Function<Facts, Step> memberPlan) {

    /// Renders the desired objects: [EnsembleObjects#of], or a faulty variant of the simulation.
    interface Renderer {
        EnsembleObjects render(RenderContext context) throws InvalidSpecException;
    }

    EnsembleClient memberClient() {
        return factsReader.memberClient();
    }

    /// Drops all state kept for a deleted Ensemble.
    void forget(Ensemble resource) {
        metrics.forget(resource);
        backoff.forget(resource);
        events.forget(resource);
        cachePolicy.forget(resource);
    }
}
