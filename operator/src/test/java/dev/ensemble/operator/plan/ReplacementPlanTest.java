package dev.ensemble.operator.plan;

import static dev.ensemble.operator.plan.FactsBuilder.GB;

import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

import java.util.stream.Stream;

/// Decisions on the replacement of volumes. Unless a row specifies otherwise, member 1 (pod e-0)
/// leads.
final class ReplacementPlanTest {
    private static FactsBuilder otherClass(int voters) {
        return FactsBuilder.of(voters).replaceWith(GB, "fast");
    }

    private static FactsBuilder badDisk(int voters, int myid) {
        return FactsBuilder.of(voters).replacementRequested(myid).notReady(myid).outOfSync(myid);
    }

    static Stream<Arguments> cases() {
        return Stream.of(
                arguments(
                        "a larger volume stays without allowReplacement",
                        FactsBuilder.of(3).volume(2, 5 * GB, 5 * GB),
                        "nothing"),
                arguments(
                        "any class is the default class",
                        FactsBuilder.of(3).replaceWith(GB, null),
                        "nothing"),
                arguments(
                        "capacity above the request is no reason",
                        FactsBuilder.of(3).replaceWith(GB, "standard").volume(2, GB, 5 * GB),
                        "nothing"),
                arguments(
                        "a PVC that a person deleted is left alone",
                        FactsBuilder.of(3).volumeDeleting(2),
                        "nothing"),
                arguments("another class: a follower first", otherClass(3), "EVICT e-1 [data-e-1]"),
                arguments(
                        "a smaller size",
                        FactsBuilder.of(3).replaceWith(GB / 2, null),
                        "EVICT e-1 [data-e-1]"),
                arguments(
                        "a larger size grows",
                        FactsBuilder.of(3).replaceWith(2 * GB, null),
                        "GrowVolume"),
                arguments(
                        "the template comes first",
                        otherClass(3).volumes(GB, GB),
                        "ReplaceStatefulSet"),
                arguments(
                        "the controller must know the template",
                        otherClass(3).staleTemplate(),
                        "wait the StatefulSet controller"),
                arguments(
                        "then the next follower",
                        otherClass(3).storageClass(2, "fast"),
                        "EVICT e-2 [data-e-2]"),
                arguments(
                        "observers go before voters",
                        otherClass(3).observers(1),
                        "EVICT e-obs-0 [data-e-obs-0]"),
                arguments(
                        "the leader hands over",
                        FactsBuilder.of(3).replacementRequested(1).transferLeadership(),
                        "TransferLeadership"),
                arguments(
                        "or is evicted with RestartLast",
                        FactsBuilder.of(3).replacementRequested(1),
                        "EVICT e-0 [data-e-0]"),
                arguments(
                        "both volumes go together",
                        FactsBuilder.of(3).snapshotVolumes(GB, GB).replacementRequested(3),
                        "EVICT e-2 [data-e-2, snapshots-e-2]"),
                arguments("restarts come first", otherClass(3).outdated(3), "Restart"),
                arguments(
                        "waits for the previous member",
                        otherClass(5).storageClass(2, "fast").outOfSync(2),
                        "wait e-1 to be in sync"),
                arguments(
                        "waits for a pod that ends",
                        otherClass(3).volumeDeleting(2).terminating(2),
                        "wait e-1 to terminate"),
                arguments(
                        "waits for minReadySeconds",
                        otherClass(3).readyFor(3, 9),
                        "wait e-2 to be ready for 10 s"),
                arguments(
                        "waits for an observer",
                        otherClass(3).observers(2).observerWithoutPod(102),
                        "wait e-obs-1"),
                arguments(
                        "waits for the window",
                        otherClass(3).closedWindow(),
                        "wait a maintenance window"),
                arguments(
                        "waits for safeToStop",
                        otherClass(3).notSafeToStop(2, "slow"),
                        "wait the leader to report"),
                arguments(
                        "waits for a confirmed leader",
                        otherClass(3).unconfirmed(),
                        "wait a majority"),
                arguments(
                        "waits for a pending change",
                        otherClass(3).pendingConfiguration(),
                        "wait a change"),
                arguments(
                        "waits while another member is about to lose its PVC",
                        FactsBuilder.of(3).replacementRequested(2).volumeDeleting(3),
                        "wait the deletion of the PVC of e-2"),
                arguments(
                        "a half-done replacement is finished first",
                        otherClass(3).volumeDeleting(3),
                        "EVICT e-2 []"),
                arguments("never the only voter", otherClass(1), "nothing"),
                arguments(
                        "never one of two voters",
                        FactsBuilder.of(2).replacementRequested(2),
                        "nothing"),
                arguments(
                        "never while hibernating",
                        otherClass(3).hibernate(),
                        "wait e-0 to terminate"),
                arguments(
                        "never before the formation",
                        badDisk(3, 2).notBootstrapped(),
                        "wait e-1 to be ready"),
                arguments(
                        "a bad disk, also outside the window",
                        badDisk(3, 2).closedWindow(),
                        "DELETE e-1 [data-e-1]"),
                arguments(
                        "a bad disk without a pod",
                        badDisk(3, 2).missingPod(2),
                        "NO POD e-1 [data-e-1]"),
                arguments(
                        "a bad disk whose pod is ready is evicted",
                        FactsBuilder.of(3).replacementRequested(2).outOfSync(2),
                        "EVICT e-1 [data-e-1]"),
                arguments(
                        "a bad disk may be needed without a leader",
                        badDisk(3, 2).noLeader(),
                        "wait e-1 to be ready"),
                arguments(
                        "a bad disk may be needed if the leader is unknown",
                        badDisk(3, 2).unknownLeader(),
                        "wait e-1 to be ready"),
                arguments(
                        "a bad disk waits for a confirmed leader",
                        badDisk(3, 2).unconfirmed(),
                        "wait e-1 to be ready"),
                arguments(
                        "a bad disk waits for another voter that is out",
                        badDisk(5, 2).outOfSync(3),
                        "wait e-1 to be ready"),
                arguments(
                        "two bad disks of five",
                        badDisk(5, 2).replacementRequested(3).outOfSync(3),
                        "DELETE e-1 [data-e-1]"),
                arguments(
                        "two bad disks of three",
                        badDisk(3, 2).replacementRequested(3).outOfSync(3),
                        "wait e-1 to be ready"),
                arguments(
                        "a member that only lags keeps its data",
                        otherClass(3).outOfSync(2),
                        "wait e-1 to be in sync"),
                arguments(
                        "a corrected class reaches the unbound PVC first",
                        otherClass(3).volume(3, GB, 0).notReady(3).outOfSync(3),
                        "DELETE e-2 [data-e-2]"));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("cases")
    void firstStep(String name, FactsBuilder facts, String expected) {
        Step step = Plan.next(facts.build());
        String actual;
        if (step instanceof Step.ReplaceVolumes replace) {
            actual =
                    "%s %s %s"
                            .formatted(
                                    replace.uid() == null ? "NO POD" : replace.method(),
                                    replace.pod(),
                                    replace.pvcs().stream().map(Step.DeleteVolume::pvc).toList());
        } else if (step instanceof Step.Wait wait) {
            actual = "wait " + wait.waitingFor().getFirst();
        } else {
            actual = step instanceof Step.Nothing ? "nothing" : step.getClass().getSimpleName();
        }
        assertTrue(
                actual.startsWith(expected),
                () -> "%s: expected %s, got %s".formatted(name, expected, actual));
    }
}
