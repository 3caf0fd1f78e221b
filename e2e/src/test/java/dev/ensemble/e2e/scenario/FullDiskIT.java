package dev.ensemble.e2e.scenario;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.e2e.harness.Await;
import dev.ensemble.e2e.harness.Clients;
import dev.ensemble.e2e.harness.EnsembleView;
import dev.ensemble.e2e.harness.Report;
import dev.ensemble.e2e.harness.Scenario;
import dev.ensemble.e2e.harness.ScenarioExtension;

import io.fabric8.kubernetes.api.model.Quantity;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/// The disk of one member fills up, then the disks of all members. Each time the volumes are
/// expanded, first while members run, then while they are hibernated.
///
/// The test cluster's volumes are directories without a size limit. So each member gets its own
/// file system, in which a large file stands for the space that the volume does not have yet.
@Tag("long")
@ExtendWith(ScenarioExtension.class)
class FullDiskIT {
    private static final int MEMBERS = 3;

    /// Mounts a new file system over the directory `F` and copies its content. `--sparse=never`
    /// keeps preallocated files at their full size.
    private static final String OWN_FILE_SYSTEM =
            """
            truncate -s 1536M "$F.img"
            mkfs.ext4 -q -F -m 0 "$F.img"
            mkdir "$F.new"
            mount -o loop "$F.img" "$F.new"
            fallocate -l 800M "$F.new/not-there-yet"
            cp -a --sparse=never "$F/." "$F.new/"
            umount "$F.new"
            rmdir "$F.new"
            mount -o loop "$F.img" "$F"
            rm "$F.img"
            """;

    /// Fills the file system except for 20 MiB.
    private static final String FILL =
            "rm -f \"$F/fill\"; fallocate -l $(($(df --output=avail -B1 \"$F\" | tail -n 1) -"
                    + " 20971520)) \"$F/fill\"";

    @Test
    void ensembleRecoversFromFullDisksWhenVolumesGrow(Scenario story) {
        EnsembleView ensemble = story.orders(3);
        story.awaitHealthy(ensemble, MEMBERS);
        Map<String, Disk> disks = new TreeMap<>();
        ensemble.pods()
                .forEach(pod -> {
                    String name = pod.getMetadata().getName();
                    disks.put(
                            name,
                            new Disk(pod.getSpec().getNodeName(), story.faults().directory(name)));
                });
        var steps = new Steps(story, ensemble, disks);
        steps.ownFileSystems();
        try (Clients clients = story.clients(ensemble)) {
            steps.oneRunsFull(clients);
            clients.finishAndCheck();
        }
        steps.allRunFull();
        try (Clients clients = story.clients(ensemble)) {
            clients.awaitProgress();
            clients.awaitProgress();
            clients.finishAndCheck();
        }
        story.assertHealthy(ensemble, MEMBERS, 0);
    }

    /// Location of a member's data.
    private record Disk(String node, String directory) {}

    /// @param disks by pod name
    private record Steps(Scenario story, EnsembleView ensemble, Map<String, Disk> disks) {
        private void on(Disk disk, String command) {
            story.cluster()
                    .runOnNode(
                            disk.node(),
                            "sh",
                            "-euc",
                            "F='%s'\n%s".formatted(disk.directory(), command));
        }

        private void sleep() {
            ensemble.setSpecField("hibernate", "true");
            ensemble.awaitNoPods();
        }

        private Duration wake() {
            ensemble.setSpecField("hibernate", "false");
            return story.awaitHealthy(ensemble, MEMBERS);
        }

        void ownFileSystems() {
            sleep();
            disks.values().forEach(disk -> on(disk, OWN_FILE_SYSTEM));
            wake();
            story.say("each member has a file system of its own");
        }

        /// A member with a full disk pauses, and the ensemble continues. When the volume has grown,
        /// the member catches up.
        void oneRunsFull(Clients clients) {
            String full = ensemble.followers().getFirst();
            Map<String, String> before = ensemble.uids();
            on(Objects.requireNonNull(disks.get(full)), FILL);
            Await.until(full + " to pause", () -> warns(full, "is paused until then"));
            clients.awaitProgress();
            Await.untilContains(
                    "the warning in the status",
                    "the disk is nearly full",
                    () -> ensemble.status().path("members").toString());
            clients.awaitProgress();
            grow("2Gi");
            disks.values().forEach(disk -> on(disk, "rm \"$F/not-there-yet\""));
            Duration took = story.awaitHealthy(ensemble, MEMBERS);
            clients.awaitProgress();
            assertEquals(before, ensemble.uids(), "no member restarts");
            story.say(
                    "%s paused with a full disk; healthy %s after its volume grew"
                            .formatted(full, Report.seconds(took)));
        }

        /// With all disks full, writes that need space are rejected and reads continue.
        void allRunFull() {
            story.plugin("cli", ensemble.name(), "create", "/before", "here");
            disks.values().forEach(disk -> on(disk, FILL));
            Await.until(
                    "the leader to report no quorum with free space",
                    () -> warns(ensemble.leader(), "no quorum has space"));
            String rejected = create("/meanwhile");
            assertTrue(rejected.contains("Quota has exceeded"), rejected);
            String read = story.plugin("cli", ensemble.name(), "get", "/before");
            assertTrue(read.contains("here"), read);
            story.say("with all disks full a create is refused, and a read is answered");
            sleep();
            grow("3Gi");
            disks.values().forEach(disk -> on(disk, "rm \"$F/fill\""));
            Duration took = wake();
            assertEquals("", create("/after"));
            story.say(
                    "the volumes grew during the hibernation; healthy after "
                            + Report.seconds(took));
        }

        /// Returns why a znode cannot be created; empty if it was created.
        private String create(String path) {
            try {
                String said = story.plugin("cli", ensemble.name(), "create", path, "more");
                return said.contains("Created " + path) ? "" : said;
            } catch (IllegalStateException e) {
                return String.valueOf(e.getMessage());
            }
        }

        private String warns(String pod, String what) {
            String warnings = ensemble.memberStatus(pod).path("warnings").toString();
            return warnings.contains(what) ? "" : warnings;
        }

        /// Requests larger volumes and waits until Kubernetes reports the new size.
        private void grow(String size) {
            ensemble.setSpecField("storage", "{\"log\":{\"size\":\"%s\"}}".formatted(size));
            List<Quantity> wanted = Collections.nCopies(MEMBERS, new Quantity(size));
            story.awaitVolumeSizes(wanted, Scenario.TIMEOUT);
        }
    }
}
