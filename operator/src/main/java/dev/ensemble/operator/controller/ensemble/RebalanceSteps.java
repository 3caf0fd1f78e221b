package dev.ensemble.operator.controller.ensemble;

import dev.ensemble.operator.kube.EventRecorder.EventReason;
import dev.ensemble.operator.memberclient.EnsembleClient.RequestOutcome;
import dev.ensemble.operator.plan.Step;

/// Starts and stops a rebalancing of the clients. The outcome is never a wait, so an ensemble that
/// cannot be rebalanced still counts as settled.
record RebalanceSteps(Execution execution) {
    Step start(Step.StartRebalance step) {
        RequestOutcome outcome =
                execution
                        .dependencies()
                        .memberClient()
                        .startRebalance(
                                execution.adminRoot(step.myid()), execution.audience(), step.id());
        if (outcome instanceof RequestOutcome.Done) {
            execution.recordEvent(
                    EventReason.RebalanceStarted,
                    "Member %d was asked to spread the clients evenly".formatted(step.myid()));
        }
        return finish(outcome, "start");
    }

    /// The run is still reported as running while it waits for its last clients. The backoff keeps
    /// the request from being retried meanwhile.
    Step stop(Step.StopRebalance step) {
        execution.rejections().postponeRebalance(execution.seen().now());
        return finish(
                execution
                        .dependencies()
                        .memberClient()
                        .stopRebalance(
                                execution.adminRoot(step.myid()), execution.audience(), step.id()),
                "stop");
    }

    private Step finish(RequestOutcome outcome, String verb) {
        switch (outcome) {
            case RequestOutcome.Done _ -> execution.clearRejection(EventReason.RebalanceRefused);
            case RequestOutcome.Rejected(String why) -> postpone(verb, why);
            case RequestOutcome.Unknown(String why) -> postpone(verb, why);
        }
        return new Step.Nothing();
    }

    private void postpone(String verb, String why) {
        execution.rejections().postponeRebalance(execution.seen().now());
        execution.recordRejection(
                EventReason.RebalanceRefused,
                "Cannot %s rebalancing the clients: %s".formatted(verb, why));
    }
}
