package dev.ensemble.operator.plan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

import java.util.List;
import java.util.stream.Stream;

/// Table tests of [Plan]. Each row has a name, the facts, and the beginning of the text of the
/// expected step.
final class PlanTest {
    static Stream<Arguments> rows() {
        return Stream.of(
                arguments("a healthy ensemble needs no step", FactsBuilder.of(3), "nothing"),
                arguments("restart: a follower before the leader", allOutdated(1), "EVICT e-1"),
                arguments(
                        "restart: a follower first, whichever ordinal the leader has",
                        allOutdated(3),
                        "EVICT e-0"),
                arguments(
                        "restart: the leader when all followers are up to date",
                        FactsBuilder.of(3).outdated(1),
                        "EVICT e-0"),
                arguments(
                        "restart: a voter that is out of sync and not ready is deleted first",
                        allOutdated(1).notReady(3).outOfSync(3),
                        "DELETE e-2"),
                arguments(
                        "restart: a voter that is out of sync but ready is evicted, because the"
                                + " budget counts it",
                        allOutdated(1).outOfSync(3),
                        "EVICT e-2"),
                arguments(
                        "restart: healthy voters wait for an updated member that is out of sync",
                        FactsBuilder.of(3).outdated(1, 2).outOfSync(3).notReady(3),
                        "wait e-2 to be ready"),
                arguments(
                        "restart: an updated member that crashes blocks the others",
                        FactsBuilder.of(3).outdated(1, 3).stuck(2).outOfSync(2),
                        "wait e-1: it crashes"),
                arguments(
                        "restart: a crashing member gets a corrected spec first",
                        allOutdated(1).stuck(2).outOfSync(2),
                        "DELETE e-1"),
                arguments(
                        "restart: waits while a pod is being deleted",
                        allOutdated(1).terminating(2),
                        "wait e-1 to terminate"),
                arguments(
                        "restart: waits while a pod is missing",
                        allOutdated(1).missingPod(2),
                        "wait e-1 to be"),
                arguments(
                        "restart: waits for a voter that is in sync but not ready",
                        allOutdated(1).notReady(3),
                        "wait e-2 to be ready"),
                arguments(
                        "restart: waits until all members have been ready for minReadySeconds",
                        FactsBuilder.of(3).outdated(1, 3).readyFor(2, 9),
                        "wait e-1 to be ready for 10 s"),
                arguments(
                        "restart: goes on after exactly minReadySeconds",
                        FactsBuilder.of(3).outdated(1, 3).readyFor(2, 10),
                        "EVICT e-2"),
                arguments(
                        "restart: waits until the leader reports that a voter is safe to stop",
                        allOutdated(1).notSafeToStop(2, "a change is pending"),
                        "wait the leader to report that e-1 may stop: a change is pending"),
                arguments(
                        "restart: healthy members wait for a leader",
                        allOutdated(1).noLeader(),
                        "wait a leader"),
                arguments(
                        "restart: healthy members wait while the leader is unknown",
                        allOutdated(1).unknownLeader(),
                        "wait members to report their leader"),
                arguments(
                        "restart: an outdated member that crashes needs no quorum",
                        allOutdated(1).stuck(1).stuck(2).noLeader(),
                        "DELETE e-0"),
                arguments(
                        "recovery: the chosen member restarts first",
                        allOutdated(1).notReady(1).notReady(2).notReady(3).noLeader().survivor(2),
                        "DELETE e-1"),
                arguments(
                        "recovery: the chosen member needs no approval of its restart",
                        allOutdated(1)
                                .notReady(1)
                                .notReady(2)
                                .noLeader()
                                .needsApproval()
                                .survivor(2),
                        "DELETE e-1"),
                arguments(
                        "recovery: no special restart while there is a leader",
                        allOutdated(1).notReady(3).survivor(2),
                        "wait e-2 to be ready"),
                arguments(
                        "recovery: waits until the controller has observed the pod template",
                        allOutdated(1).noLeader().survivor(2).staleTemplate(),
                        "wait the StatefulSet controller"),
                arguments(
                        "restart: a crashing member that is up to date is not restarted",
                        FactsBuilder.of(3).stuck(1).stuck(2).noLeader(),
                        "wait e-0: it crashes"),
                arguments(
                        "restart: an outdated member that crashes is restarted before the ensemble"
                                + " has formed",
                        allOutdated(1).stuck(1).stuck(2).stuck(3).noLeader().notBootstrapped(),
                        "DELETE e-0"),
                arguments(
                        "restart: waits until the controller has observed the pod template",
                        allOutdated(1).stuck(2).staleTemplate(),
                        "wait the StatefulSet controller"),
                arguments(
                        "restart: waits for approval with the strategy Manual",
                        allOutdated(1).needsApproval(),
                        "wait approval to restart"),
                arguments(
                        "restart: begins once it is approved",
                        allOutdated(1).needsApproval().approved(),
                        "EVICT e-1"),
                arguments(
                        "restart: waits for a maintenance window",
                        allOutdated(1).closedWindow(),
                        "wait a maintenance window"),
                arguments(
                        "restart: a broken member does not wait for a maintenance window",
                        allOutdated(1).closedWindow().notReady(3).outOfSync(3),
                        "DELETE e-2"),
                arguments(
                        "restart: waits until a majority confirms the leader",
                        allOutdated(1).unconfirmed(),
                        "wait a majority of the voters to confirm"),
                arguments(
                        "restart: the leader hands over to an updated member first",
                        FactsBuilder.of(3).outdated(1).transferLeadership(),
                        "hand over to 2"),
                arguments(
                        "restart: the leader does not hand over to an outdated member",
                        FactsBuilder.of(3).outdated(1, 2).leader(1).transferLeadership(),
                        "EVICT e-1"),
                arguments(
                        "restart: a single voter restarts although the leader calls it unsafe",
                        FactsBuilder.of(1).outdated(1).notSafeToStop(1, "alone"),
                        "EVICT e-0"),
                arguments(
                        "restart: a single voter does not restart before it has repaired its files",
                        FactsBuilder.of(1).outdated(1).withUnrepaired(1, "state.1"),
                        "wait e-0 to repair state.1"),
                arguments(
                        "restart: one of three voters restarts with damaged files",
                        FactsBuilder.of(3).outdated(2).withUnrepaired(2, "state.1"),
                        "EVICT e-1"),
                arguments(
                        "restart: one of three voters does not restart while the leader calls it"
                                + " unsafe",
                        FactsBuilder.of(3).outdated(1).notSafeToStop(1, "alone"),
                        "wait the leader to report"),
                arguments(
                        "bootstrap: recorded when all voters are in sync",
                        FactsBuilder.of(3).notBootstrapped(),
                        "mark"),
                arguments(
                        "bootstrap: not recorded while a voter has an empty disk",
                        FactsBuilder.of(3).notBootstrapped().withoutData(2),
                        "nothing"),
                arguments(
                        "bootstrap: not recorded while a voter is out of sync",
                        FactsBuilder.of(3).notBootstrapped().outOfSync(2),
                        "wait e-1 to be in sync"),
                arguments(
                        "bootstrap: recorded before any restart",
                        allOutdated(1).notBootstrapped(),
                        "mark"),
                arguments(
                        "reload: waits for a member with an old configuration",
                        FactsBuilder.of(3).withConfigHash(2, "old", null),
                        "wait e-1 to load the changed configuration"),
                arguments(
                        "reload: does not block a restart",
                        allOutdated(1).withConfigHash(2, "old", null),
                        "EVICT e-1"),
                arguments(
                        "reload: does not block a change of the voters",
                        FactsBuilder.of(3).goalReplicas(5).withConfigHash(2, "old", null),
                        "resize"));
    }

    static Stream<Arguments> numbers() {
        return Stream.of(
                arguments(
                        "scale up: two new pods at a time",
                        FactsBuilder.of(3).goalReplicas(7),
                        "resize 5"),
                arguments(
                        "scale up: from one voter to three",
                        FactsBuilder.of(1).goalReplicas(3),
                        "resize 3"),
                arguments(
                        "scale up: one new pod for an even number of voters",
                        FactsBuilder.of(3).goalReplicas(4),
                        "resize 4"),
                arguments(
                        "scale up: one new pod from an even number of voters",
                        FactsBuilder.of(4).goalReplicas(7),
                        "resize 5"),
                arguments(
                        "scale up: waits for a voter that is out of sync",
                        FactsBuilder.of(3).goalReplicas(5).outOfSync(2),
                        "wait e-1 to be in sync"),
                arguments(
                        "scale up: waits until the leader is confirmed",
                        FactsBuilder.of(3).goalReplicas(5).unconfirmed(),
                        "wait a majority of the voters to confirm"),
                arguments(
                        "scale up: waits while a change of the configuration is pending",
                        FactsBuilder.of(3).goalReplicas(5).pendingConfiguration(),
                        "wait a change of the configuration"),
                arguments(
                        "scale up: not before the bootstrap is recorded",
                        FactsBuilder.of(3).goalReplicas(5).notBootstrapped().withoutData(2),
                        "nothing"),
                arguments(
                        "scale up: waits for a rolling restart",
                        FactsBuilder.of(3).outdated(2, 3).goalReplicas(5),
                        "EVICT e-1"),
                arguments(
                        "scale up: both new members must be in sync before they get votes",
                        FactsBuilder.of(5).learner(4, true).learner(5, false),
                        "wait e-4 to be in sync as a learner"),
                arguments(
                        "scale up: both new members get their votes by one change",
                        FactsBuilder.of(5).learner(4, true).learner(5, true),
                        "add [4, 5] remove []"),
                arguments(
                        "scale up: new members get their votes before a rolling restart, because"
                                + " the budget counts their pods",
                        FactsBuilder.of(5).learner(4, true).learner(5, true).outdated(1, 2),
                        "add [4, 5] remove []"),
                arguments(
                        "scale up: new members get no votes while a voter is out of sync",
                        FactsBuilder.of(5).learner(4, true).learner(5, true).outOfSync(1),
                        "wait e-0 to be in sync"),
                arguments(
                        "scale up: an outdated new member restarts at once",
                        FactsBuilder.of(5).learner(4, false).learner(5, false).outdated(4),
                        "DELETE e-3"),
                arguments(
                        "scale up: new pods are removed when the spec is changed back",
                        FactsBuilder.of(5).learner(4, true).learner(5, true).goalReplicas(3),
                        "resize 3"),
                arguments(
                        "scale down: votes are removed before pods",
                        FactsBuilder.of(5).goalReplicas(3),
                        "add [] remove [5, 4]"),
                arguments(
                        "scale down: two votes at a time",
                        FactsBuilder.of(7).goalReplicas(1),
                        "add [] remove [7, 6]"),
                arguments(
                        "scale down: from three voters to one",
                        FactsBuilder.of(3).goalReplicas(1),
                        "add [] remove [3, 2]"),
                arguments(
                        "scale down: a leader that is removed hands over first",
                        FactsBuilder.of(5).leader(5).goalReplicas(3),
                        "hand over to 1"),
                arguments(
                        "scale down: waits for a remaining voter that is out of sync",
                        FactsBuilder.of(5).goalReplicas(3).outOfSync(2),
                        "wait the members that stay to be in sync"),
                arguments(
                        "scale down: a voter that is out of sync is removed first",
                        FactsBuilder.of(7).goalReplicas(3).outOfSync(5),
                        "add [] remove [5, 7]"),
                arguments(
                        "scale down: waits while a change of the configuration is pending",
                        FactsBuilder.of(5).goalReplicas(3).pendingConfiguration(),
                        "wait a change of the configuration"),
                arguments(
                        "scale down: waits until the leader is confirmed",
                        FactsBuilder.of(5).goalReplicas(3).unconfirmed(),
                        "wait a majority of the voters to confirm"),
                arguments(
                        "scale down: pods without a vote are removed",
                        FactsBuilder.of(5).learner(4, true).learner(5, true).goalReplicas(3),
                        "resize 3"),
                arguments(
                        "scale down: pods are not removed until the leader is confirmed",
                        FactsBuilder.of(5)
                                .learner(4, true)
                                .learner(5, true)
                                .goalReplicas(3)
                                .unconfirmed(),
                        "wait a majority of the voters"),
                arguments(
                        "scale down: waits for a leader",
                        FactsBuilder.of(5).goalReplicas(3).noLeader(),
                        "wait a leader"),
                arguments(
                        "client ports: removed from the committed configuration",
                        FactsBuilder.of(3).withClientPort(1, 2, 3),
                        "no client ports [1, 2, 3]"),
                arguments(
                        "client ports: those of foreign members stay",
                        FactsBuilder.of(3).withClientPort(3, 9),
                        "no client ports [3]"),
                arguments(
                        "client ports: removed after all other steps",
                        FactsBuilder.of(3).withClientPort(1, 2, 3).outdated(2).goalReplicas(5),
                        "EVICT e-1"),
                arguments(
                        "client ports: removed only while all voters are healthy",
                        FactsBuilder.of(3).withClientPort(1, 2, 3).outOfSync(2),
                        "wait e-1 to be in sync"),
                arguments(
                        "client ports: not removed while a change of the configuration is pending",
                        FactsBuilder.of(3).withClientPort(1, 2, 3).pendingConfiguration(),
                        "nothing"),
                arguments(
                        "scale up: a voter without a pod gets one",
                        FactsBuilder.of(5).size(3),
                        "resize 5"));
    }

    static Stream<Arguments> volumes() {
        return Stream.of(
                arguments(
                        "volumes: claims grow first",
                        FactsBuilder.of(3)
                                .volumes(2 * FactsBuilder.GB, FactsBuilder.GB)
                                .volume(1, 2 * FactsBuilder.GB, 1),
                        "grow data-e-1"),
                arguments(
                        "volumes: claims grow without a quorum",
                        FactsBuilder.of(3).noLeader().volumes(2 * FactsBuilder.GB, FactsBuilder.GB),
                        "grow data-e-0"),
                arguments(
                        "volumes: the StatefulSet is replaced after the claims",
                        grownPvcs(FactsBuilder.GB),
                        "replace"),
                arguments(
                        "volumes: the StatefulSet is not replaced while a pod is being deleted",
                        grownPvcs(FactsBuilder.GB).terminating(2),
                        "wait e-1 to terminate"),
                arguments(
                        "volumes: no step when all have the wanted size",
                        grownPvcs(2 * FactsBuilder.GB),
                        "nothing"),
                arguments(
                        "volumes: a slow resize does not block a restart",
                        grownPvcs(2 * FactsBuilder.GB)
                                .volume(2, 2 * FactsBuilder.GB, FactsBuilder.GB)
                                .outdated(3),
                        "EVICT e-2"),
                arguments(
                        "volumes: waits for a resize if there is nothing else to do",
                        grownPvcs(2 * FactsBuilder.GB)
                                .volume(2, 2 * FactsBuilder.GB, FactsBuilder.GB),
                        "wait data-e-1 to grow"),
                arguments(
                        "volumes: the claims for snapshots grow separately",
                        FactsBuilder.of(3)
                                .snapshotVolumes(2 * FactsBuilder.GB, FactsBuilder.GB)
                                .snapshotVolumes(1, 2 * FactsBuilder.GB, 1),
                        "grow snapshots-e-1"),
                arguments(
                        "volumes: the StatefulSet is replaced for larger snapshot volumes",
                        FactsBuilder.of(1)
                                .snapshotVolumes(2 * FactsBuilder.GB, FactsBuilder.GB)
                                .snapshotVolumes(1, 2 * FactsBuilder.GB, FactsBuilder.GB),
                        "replace"),
                arguments(
                        "volumes: waits for the resize of a snapshot volume",
                        FactsBuilder.of(1)
                                .snapshotVolumes(2 * FactsBuilder.GB, 2 * FactsBuilder.GB)
                                .snapshotVolumes(1, 2 * FactsBuilder.GB, FactsBuilder.GB),
                        "wait snapshots-e-0 to grow"),
                arguments(
                        "volumes: an unused volume is kept",
                        FactsBuilder.of(3).unusedVolume(3),
                        "nothing"),
                arguments(
                        "volumes: an unused volume is deleted if the spec says so",
                        FactsBuilder.of(3).unusedVolume(3).deleteVolumes(),
                        "delete data-e-3"),
                arguments(
                        "volumes: a voter's volume is never deleted",
                        FactsBuilder.of(3).unusedVolume(2).deleteVolumes(),
                        "nothing"),
                arguments(
                        "volumes: none is deleted while the leader is not confirmed",
                        FactsBuilder.of(3).unusedVolume(3).deleteVolumes().unconfirmed(),
                        "nothing"),
                arguments(
                        "volumes: none is deleted while a voter is losing its own",
                        FactsBuilder.of(1).unusedVolume(1).deleteVolumes().volumeDeleting(1),
                        "nothing"),
                arguments(
                        "volumes: the only voter is not restarted over a deleted PVC",
                        FactsBuilder.of(1).outdated(1).volumeDeleting(1),
                        "nothing"),
                arguments(
                        "volumes: nor is the survivor of a recovery",
                        FactsBuilder.of(3).noLeader().outdated(2).survivor(2).volumeDeleting(2),
                        "wait a leader"),
                arguments(
                        "volumes: no voter is removed while one that stays is losing its volume",
                        FactsBuilder.of(3).goalReplicas(1).volumeDeleting(1),
                        "wait new volumes for e-0"),
                arguments(
                        "hibernation: waits for the pods to end and does nothing else",
                        FactsBuilder.of(3).hibernate().outdated(1).goalReplicas(5),
                        "wait e-0 to terminate"));
    }

    /// Three voters and two observers, all healthy.
    private static FactsBuilder twoObservers() {
        return FactsBuilder.of(3).observers(2);
    }

    static Stream<Arguments> observers() {
        return Stream.of(
                arguments("observers: a healthy ensemble needs no step", twoObservers(), "nothing"),
                arguments(
                        "observers: pods are created first",
                        FactsBuilder.of(3).goalObservers(2),
                        "observers 2"),
                arguments(
                        "observers: not created before the voters have formed",
                        FactsBuilder.of(3).goalObservers(2).notBootstrapped().withoutData(2),
                        "wait 2 observers; there are 0"),
                arguments(
                        "observers: not created without a leader",
                        FactsBuilder.of(3).noLeader().goalObservers(2),
                        "wait a"),
                arguments(
                        "observers: one that is in sync joins the configuration without the other",
                        twoObservers().joiningObserver(101, false).joiningObserver(102, true),
                        "observers add [102] remove []"),
                arguments(
                        "observers: waits for a new one if there is nothing else to do",
                        twoObservers().joiningObserver(101, false),
                        "wait e-obs-0 to have all data"),
                arguments(
                        "observers: a new one does not block a change of the voters",
                        twoObservers().joiningObserver(101, false).goalReplicas(5),
                        "resize 5"),
                arguments(
                        "observers: a new one does not block a restart",
                        twoObservers().joiningObserver(101, false).outdated(2),
                        "EVICT e-1"),
                arguments(
                        "observers: removed from the configuration before their pods",
                        twoObservers().goalObservers(0),
                        "observers add [] remove [101, 102]"),
                arguments(
                        "observers: removed even while a voter is out of sync",
                        twoObservers().goalObservers(1).outOfSync(2).notReady(2),
                        "observers add [] remove [102]"),
                arguments(
                        "observers: pods are removed after the configuration",
                        twoObservers().joiningObserver(102, true).goalObservers(1),
                        "observers 1"),
                arguments(
                        "observers: not removed while a change of the configuration is pending",
                        twoObservers().goalObservers(0).pendingConfiguration(),
                        "wait 0 observers; there are 2"),
                arguments(
                        "observers: pods are not removed until the leader is confirmed",
                        twoObservers().joiningObserver(102, true).goalObservers(1).unconfirmed(),
                        "wait 1 observers"),
                arguments(
                        "observers: restart before the voters",
                        twoObservers().outdated(1, 2, 3).outdatedObservers(101, 102),
                        "EVICT e-obs-0"),
                arguments(
                        "observers: restart one by one",
                        twoObservers()
                                .outdated(1, 2, 3)
                                .outdatedObservers(102)
                                .observer(101, FactsBuilder::notReady),
                        "wait e-obs-0 to be ready"),
                arguments(
                        "observers: one that is not ready restarts first",
                        twoObservers()
                                .outdated(1, 2, 3)
                                .outdatedObservers(101, 102)
                                .observer(102, FactsBuilder::notReady),
                        "EVICT e-obs-1"),
                arguments(
                        "observers: one that has not joined restarts outside a maintenance window,"
                                + " too",
                        twoObservers()
                                .joiningObserver(102, false)
                                .outdatedObservers(102)
                                .closedWindow(),
                        "DELETE e-obs-1"),
                arguments(
                        "observers: the voters restart after them",
                        twoObservers().outdated(1, 2, 3).leader(1),
                        "EVICT e-1"),
                arguments(
                        "observers: a broken voter restarts before them",
                        twoObservers().outdated(3).outdatedObservers(101).outOfSync(3).notReady(3),
                        "DELETE e-2"),
                arguments(
                        "observers: do not restart while a voter is broken",
                        twoObservers().outdatedObservers(101).outOfSync(3).notReady(3),
                        "wait e-2 to be ready"),
                arguments(
                        "observers: one that is not ready after its restart blocks the voters'"
                                + " restart",
                        twoObservers().outdated(1, 2, 3).observer(101, FactsBuilder::notReady),
                        "wait e-obs-0 to be ready"),
                arguments(
                        "observers: one without a pod blocks the voters' restart",
                        twoObservers().outdated(1, 2, 3).observerWithoutPod(101),
                        "wait e-obs-0 to be created"),
                arguments(
                        "observers: one without a pod does not block a change of the voters",
                        twoObservers().observerWithoutPod(101).goalReplicas(5),
                        "resize 5"),
                arguments(
                        "observers: restart only in a maintenance window",
                        twoObservers().outdatedObservers(101).closedWindow(),
                        "wait a maintenance window"),
                arguments(
                        "observers: restart only with approval with the strategy Manual",
                        twoObservers().outdatedObservers(101).needsApproval(),
                        "wait approval to restart e-obs-0"),
                arguments(
                        "observers: stop for hibernation",
                        twoObservers().hibernate(),
                        "wait e-0 to terminate; e-1 to terminate; e-2 to terminate;"
                                + " e-obs-0 to terminate"),
                arguments(
                        "observers: volumes grow",
                        grownPvcs(2 * FactsBuilder.GB).observers(1),
                        "grow data-e-obs-0"),
                arguments(
                        "observers: an unused volume is kept",
                        twoObservers().unusedObserverVolume(2),
                        "n"),
                arguments(
                        "observers: an unused volume is deleted if the spec says so",
                        twoObservers().unusedObserverVolume(2).deleteVolumes(),
                        "delete data-e-obs-2"),
                arguments(
                        "observers: a volume that a wanted observer will use is not deleted",
                        FactsBuilder.of(3)
                                .observers(1)
                                .goalObservers(2)
                                .pendingConfiguration()
                                .unusedObserverVolume(1)
                                .deleteVolumes(),
                        "wait 2 observers"));
    }

    /// PVCs that have already grown to 2 GB, with this size in the StatefulSet.
    private static FactsBuilder grownPvcs(long template) {
        FactsBuilder facts = FactsBuilder.of(3).volumes(2 * FactsBuilder.GB, template);
        for (int myid = 1; myid <= 3; myid++) {
            facts.volume(myid, 2 * FactsBuilder.GB, 2 * FactsBuilder.GB);
        }
        return facts;
    }

    /// Three healthy voters that all have to restart.
    private static FactsBuilder allOutdated(int leader) {
        return FactsBuilder.of(3).leader(leader).outdated(1, 2, 3);
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource({"rows", "numbers", "volumes", "observers"})
    void firstStep(String name, FactsBuilder facts, String expected) {
        String is = text(Plan.next(facts.build()));
        assertEquals(expected, is.substring(0, Math.min(expected.length(), is.length())), is);
    }

    private static String text(Step step) {
        return switch (step) {
            case Step.Nothing _ -> "nothing";
            case Step.Wait wait -> "wait " + String.join("; ", wait.waitingFor());
            case Step.MarkBootstrapped _ -> "mark";
            case Step.Restart restart -> restart.method() + " " + restart.pod();
            case Step.ScaleVoterPods resize -> "resize " + resize.to();
            case Step.ChangeVoters change -> "add " + change.add() + " remove " + change.remove();
            case Step.ScaleObserverPods resize -> "observers " + resize.to();
            case Step.ChangeObservers change ->
                    "observers add " + change.add() + " remove " + change.remove();
            case Step.RemoveClientPorts remove -> "no client ports " + remove.myids();
            case Step.TransferLeadership transfer -> "hand over to " + transfer.to();
            case Step.AdvanceTls move -> "tls " + move.stage().text();
            case Step.GrowVolume grow -> "grow " + grow.pvc();
            case Step.ReplaceStatefulSet(boolean observers) ->
                    observers ? "replace that of the observers" : "replace";
            case Step.DeleteVolume delete -> "delete " + delete.pvc();
            case Step.Action other -> throw new AssertionError("not a step for members: " + other);
        };
    }

    /// Planned waits raise no alert, however long they last.
    @Test
    void waitsForWindowsAndApprovalsArePlanned() {
        for (FactsBuilder facts :
                List.of(allOutdated(1).closedWindow(), allOutdated(1).needsApproval())) {
            assertTrue(Plan.next(facts.build()) instanceof Step.Wait it && it.planned());
        }
        Step other = Plan.next(allOutdated(1).noLeader().build());
        assertTrue(other instanceof Step.Wait it && !it.planned());
    }

    @Test
    void tlsChangesOneStageAtATimeAndAfterRestarts() {
        String off = "peers=Off: clients=Off:";
        String on = "peers=Required:operator clients=Required:operator";
        String first = "tls peers=Accept:operator clients=Accept:operator";
        assertEquals(first, text(Plan.next(FactsBuilder.of(3).tls(off, on).build())));
        assertEquals("nothing", text(Plan.next(FactsBuilder.of(3).tls(on, on).build())));
        assertEquals(
                "EVICT e-1", text(Plan.next(FactsBuilder.of(3).outdated(2).tls(off, on).build())));
        assertEquals(
                first, text(Plan.next(FactsBuilder.of(3).goalReplicas(5).tls(off, on).build())));
    }

    @Test
    void successorIsAMemberThatReachesAllOthers() {
        Step step =
                Plan.next(
                        FactsBuilder.of(5)
                                .transferLeadership()
                                .outdated(1)
                                .partitioned(2, 3)
                                .build());
        assertEquals(
                new Step.TransferLeadership(
                        1, 4, "the spec has changed, and the leader is the last to restart"),
                step);
    }

    @Test
    void aRestartNamesTheUidOfThePod() {
        Step step = Plan.next(FactsBuilder.of(3).outdated(2).build());
        assertEquals("uid-2", ((Step.Restart) step).uid());
    }
}
