package dev.ensemble.e2e.scenario;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.ensemble.e2e.harness.Await;
import dev.ensemble.e2e.harness.Clients;
import dev.ensemble.e2e.harness.EnsembleView;
import dev.ensemble.e2e.harness.Faults;
import dev.ensemble.e2e.harness.Report;
import dev.ensemble.e2e.harness.Scenario;
import dev.ensemble.e2e.harness.ScenarioExtension;

import io.fabric8.kubernetes.api.model.Pod;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.ResourceLock;

import java.time.Duration;

/// Corrupts the disk of a stopped member: the end of its log, the middle of it, the whole log, or
/// its snapshots. One member gets the identity of another. Members either recover their data from
/// the others or fail to start, and clients see no error.
@Tag("long")
@ExtendWith(ScenarioExtension.class)
@ResourceLock(Scenario.NODES)
class DamagedDiskIT {
    private static final int MEMBERS = 3;

    /// The name of a log segment is its first zxid.
    private static final String LAST_SEGMENT =
            "f=$(ls $D/log.*/* | grep -E '/[0-9a-f]{16}[.]log$' | tail -n 1);";

    @Test
    void damagedMembersAreRepairedByTheOthers(Scenario story) {
        EnsembleView ensemble =
                story.apply("orders", "{replicas: 3, config: {heartbeatTimeoutMillis: \"2000\"}}");
        story.awaitHealthy(ensemble, MEMBERS);
        try (Clients clients = story.clients(ensemble)) {
            var steps = new Steps(story, ensemble, clients, story.faults());
            steps.tornTail("orders-0");
            steps.lost(
                    "orders-1",
                    "a broken header in the middle of its log",
                    LAST_SEGMENT + " printf xxxxxxxxxxxxxxxx | dd of=$f bs=1 seek=70 conv=notrunc");
            steps.lost(
                    "orders-2",
                    "no byte in its log",
                    "for f in $(ls $D/log.*/* | grep -E '/[0-9a-f]{16}[.]log$'); do : > $f; done");
            steps.lost("orders-0", "no state", "rm -r $D/state.*");
            steps.foreignIdentity("orders-1", "orders-2");
            clients.finishAndCheck();
        }
        story.awaitHealthy(ensemble, MEMBERS);
        story.say("all members have the digest " + ensemble.awaitSameDigest());
    }

    private record Steps(Scenario story, EnsembleView ensemble, Clients clients, Faults faults) {
        /// Runs a shell command on a member's node while the member is stopped. `D` is its data
        /// directory.
        private void whileDown(String pod, String command) {
            String node = faults.node(pod);
            String directory = faults.directory(pod);
            String uid = ensemble.uid(pod);
            // The next pod has to wait, since its volume is on this node.
            faults.cordon(node, true);
            try {
                faults.delete(pod);
                // Kubelet removes a pod only after its containers have exited.
                Await.until(
                        pod + " to be gone",
                        () -> uid.equals(ensemble.uids().get(pod)) ? "it is there" : "");
                story.cluster()
                        .runOnNode(
                                node,
                                "sh",
                                "-euc",
                                "D='%s/data'; %s".formatted(directory, command));
            } finally {
                faults.cordon(node, false);
            }
        }

        private Duration wellAgain(String pod, String what) {
            Duration back = story.awaitHealthy(ensemble, MEMBERS);
            clients.awaitProgress();
            story.say("%s with %s: healthy after %s".formatted(pod, what, Report.seconds(back)));
            return back;
        }

        /// An incomplete record at the end of the log looks like a write that a crash interrupted,
        /// so the member keeps its data.
        void tornTail(String pod) {
            String incarnation = ensemble.incarnation(pod);
            whileDown(pod, LAST_SEGMENT + " printf 'ENSBgarbage' >> $f");
            wellAgain(pod, "an incomplete record at the end of its log");
            assertEquals(
                    incarnation, ensemble.incarnation(pod), "an incomplete record is not a loss");
        }

        /// The member fetches the lost data from the leader. It still remembers its promises.
        void lost(String pod, String what, String command) {
            String incarnation = ensemble.incarnation(pod);
            whileDown(pod, command);
            wellAgain(pod, what);
            assertEquals(
                    incarnation, ensemble.incarnation(pod), "the member keeps its incarnation");
        }

        /// A member with the identity file of another one must not start, and must not disturb the
        /// others.
        void foreignIdentity(String pod, String other) {
            // Writes into the existing file, which keeps its owner.
            whileDown(
                    pod,
                    "cp -p $D/identity $D/../kept; cat '%s/data/identity' > $D/identity"
                            .formatted(faults.directory(other)));
            Await.until(
                    pod + " to be refused",
                    () -> {
                        var statuses =
                                story.object(Pod.class, pod)
                                        .require()
                                        .getStatus()
                                        .getContainerStatuses();
                        return !statuses.isEmpty() && statuses.getFirst().getRestartCount() > 0
                                ? ""
                                : "no failed start yet";
                    });
            clients.awaitProgress();
            story.say(pod + " with the disk of " + other + " does not start");
            whileDown(pod, "cat $D/../kept > $D/identity; rm $D/../kept");
            wellAgain(pod, "its own disk again");
        }
    }
}
