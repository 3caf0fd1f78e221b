package dev.ensemble.operator.controller.ensemble;

import dev.ensemble.operator.api.EnsembleSpec;
import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.kube.EventRecorder;
import dev.ensemble.operator.memberclient.EnsembleClient;
import dev.ensemble.operator.memberclient.EnsembleClient.RequestOutcome;
import dev.ensemble.operator.plan.Facts;
import dev.ensemble.operator.plan.Step;

import io.fabric8.kubernetes.api.model.apps.StatefulSet;

import java.net.URI;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/// Executes the steps that are requests to the ensemble's leader.
record LeaderSteps(Execution execution) {
    Step changeVoters(Step.ChangeVoters change) {
        // A stale StatefulSet could still show members that are being removed, which would get
        // their votes back.
        StatefulSet voters = execution.snapshot().members();
        if (voters == null || !execution.reader().isUnchanged(voters)) {
            return new Step.Wait(List.of("the current version of the StatefulSet"));
        }
        return changeMembers(
                change,
                new EnsembleClient.MembershipChange(
                        change.version(), serverLines(change.add()), change.remove()),
                change.leader(),
                change.add().isEmpty()
                        ? "remove the votes of " + podNames(change.remove())
                        : "give votes to " + podNames(change.add()),
                EventRecorder.EventReason.VotersChanged);
    }

    Step changeObservers(Step.ChangeObservers change) {
        return changeMembers(
                change,
                new EnsembleClient.MembershipChange(
                        change.version(), serverLines(change.add()), change.remove()),
                change.leader(),
                change.add().isEmpty()
                        ? "remove the observers " + podNames(change.remove())
                        : "add the observers " + podNames(change.add()),
                EventRecorder.EventReason.ObserversChanged);
    }

    Step removeClientPorts(Step.RemoveClientPorts remove) {
        return changeMembers(
                remove,
                new EnsembleClient.MembershipChange(
                        remove.version(), serverLines(remove.myids()), List.of()),
                remove.leader(),
                "remove the client ports from the configuration, since some clients would use them"
                        + " to bypass the Service",
                EventRecorder.EventReason.ClientPortsRemoved);
    }

    private SortedMap<Integer, String> serverLines(List<Integer> myids) {
        SortedMap<Integer, String> lines = new TreeMap<>();
        execution.context().servers().stream()
                .filter(each -> myids.contains(each.myid()))
                .forEach(each -> lines.put(each.myid(), each.line()));
        return lines;
    }

    private Step changeMembers(
            Step step,
            EnsembleClient.MembershipChange change,
            int leaderMyid,
            String what,
            EventRecorder.EventReason event) {
        URI leader = execution.adminRoot(leaderMyid);
        RequestOutcome outcome =
                execution
                        .dependencies()
                        .memberClient()
                        .changeMembers(leader, execution.audience(), change);
        return switch (outcome) {
            case RequestOutcome.Done _ -> {
                execution.clearRejection(EventRecorder.EventReason.ServerRefused);
                execution.recordEvent(event, "The leader was asked to " + what);
                yield step;
            }
            case RequestOutcome.Rejected(String why) ->
                    execution.waitAfterRejection(
                            EventRecorder.EventReason.ServerRefused,
                            "The leader refused to %s: %s".formatted(what, why));
            case RequestOutcome.Unknown(String why) ->
                    new Step.Wait(
                            List.of("the result of the request to %s: %s".formatted(what, why)));
        };
    }

    private String podNames(List<Integer> myids) {
        return String.join(" and ", myids.stream().map(this::podName).toList());
    }

    private String podName(int myid) {
        EnsembleSpec spec = execution.context().spec();
        String name = execution.context().name();
        int observer = myid - spec.observers().firstMyid();
        return observer < 0
                ? Labels.pod(name, myid - spec.firstMyid())
                : Labels.pod(Labels.observers(name), observer);
    }

    Step transferLeadership(Step.TransferLeadership transfer) {
        Facts facts = execution.seen().members().facts();
        Facts.LeaderZone zone = facts.goal().leaderZone();
        if (zone != null
                && facts.voters().stream()
                        .anyMatch(each -> each.myid() == transfer.to() && zone.contains(each))) {
            execution.rejections().recordLeaderMove(execution.seen().now());
        }
        URI leader = execution.adminRoot(transfer.from());
        RequestOutcome outcome =
                execution
                        .dependencies()
                        .memberClient()
                        .transferLeadership(leader, execution.audience(), transfer.to());
        String to = podNames(List.of(transfer.to()));
        return switch (outcome) {
            case RequestOutcome.Done _ -> {
                execution.clearRejection(EventRecorder.EventReason.ServerRefused);
                execution.recordEvent(
                        EventRecorder.EventReason.HandOver,
                        "%s was asked to transfer leadership to %s: %s"
                                .formatted(
                                        podNames(List.of(transfer.from())), to, transfer.reason()));
                yield transfer;
            }
            case RequestOutcome.Rejected(String why) -> {
                execution.rejections().recordTransferRejection(execution.seen().now());
                yield execution.waitAfterRejection(
                        EventRecorder.EventReason.ServerRefused,
                        "The leader refused to transfer leadership to %s: %s".formatted(to, why));
            }
            case RequestOutcome.Unknown(String why) ->
                    new Step.Wait(
                            List.of("the result of the leadership transfer to " + to + ": " + why));
        };
    }
}
