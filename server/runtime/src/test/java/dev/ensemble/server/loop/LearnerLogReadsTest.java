package dev.ensemble.server.loop;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.member.Input;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.store.disk.StoreOptions;
import dev.ensemble.server.zab.Event;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/// The choice between the log and a snapshot for a learner that is behind.
@Timeout(600)
final class LearnerLogReadsTest {
    @TempDir Path directory;

    private final Inbox<Input> inbox = new Inbox<>(100);

    private static void write(LoggedTree member, int megabytes) throws InterruptedException {
        for (int i = 0; i < megabytes; i++) {
            member.submit(new Txn.SetData("/", new byte[1 << 20], i));
        }
        member.awaitSynced();
    }

    private boolean getsLog(LoggedTree member, int learner, long after)
            throws InterruptedException {
        try (var reads = new LearnerLogReads(member.store, inbox, 0.33)) {
            inbox.endTurn(System.nanoTime() + TimeUnit.DAYS.toNanos(1));
            reads.read(learner, 1, after, member.tree);
            Input answer = Objects.requireNonNull(inbox.awaitTurn()).items().getFirst();
            reads.end(Set.of(learner));
            Event event = assertInstanceOf(Input.PeerEvent.class, answer).event();
            return !assertInstanceOf(Event.LogRead.class, event).entries().isEmpty();
        }
    }

    @Test
    void snapshotIsFollowedByTheLogHoweverLargeThatIs() throws Exception {
        try (var member = new LoggedTree(directory, StoreOptions.Memory.UNLIMITED)) {
            write(member, 1);
            long snapshot = member.tree.zxid();
            member.store.learnerNeeds().keepSnapshot(2, 1, member.tree);
            write(member, 34);

            assertTrue(getsLog(member, 2, snapshot));
            assertFalse(getsLog(member, 3, snapshot), "a new learner gets the cheaper snapshot");
            assertTrue(
                    getsLog(member, 4, member.tree.zxid() - 3),
                    "only the missing part of a segment counts");
        }
    }
}
