package dev.ensemble.server.mirror;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.config.Config;
import dev.ensemble.server.testkit.Await;
import dev.ensemble.server.testkit.FreePorts;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.TimeUnit;

/// A cutover while the ZooKeeper servers stop, with a leader that may have been replaced.
@Timeout(600)
final class MirrorCutTest {
    private static final long WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    @TempDir Path directory;

    private ScriptedLeader leader;
    private MirrorNode mirror;
    private final LastQuorum last = new LastQuorum(System::nanoTime);

    @BeforeEach
    void start() throws Exception {
        leader = new ScriptedLeader();
        Path file = directory.resolve("zoo.cfg");
        Files.writeString(
                file,
                "dataDir="
                        + directory
                        + "\nclientPort="
                        + FreePorts.take()
                        + "\nclientPortAddress=127.0.0.1\nadmin.enableServer=false\n");
        mirror =
                MirrorNode.start(
                        Config.load(file, OptionalInt.empty()),
                        List.of(
                                new MirrorSource(
                                        "127.0.0.1", leader.quorumPort(), leader.clientPort())));
        Await.until(
                "mirror",
                () -> mirror.follower().progress().phase() == MirrorFollower.Phase.MIRRORING,
                60,
                () -> "" + mirror.follower().progress());
    }

    @AfterEach
    void stop() throws IOException {
        mirror.close();
        leader.close();
    }

    private MirrorCut cut() {
        return new MirrorCut(
                mirror.follower(), mirror.clients(), List.of(), MirrorCut.Options.DEFAULT);
    }

    private String rejection(Class<? extends MirrorCut.NotReadyException> type) {
        return "" + assertThrows(type, () -> cut().takeWhenStopped(last, WAIT_NANOS)).getMessage();
    }

    /// A client that connects between two checks of ZooKeeper's connections is not seen.
    @Test
    void hasWhatAClientWroteThatWasNotSeen() throws Exception {
        leader.receiveVisitors();
        leader.end(2);
        leader.end(3);

        cut().prepare();
        assertEquals(leader.lastZxid(), mirror.follower().mirrored().tree().zxid());
    }

    @Test
    void takesOverFromALeaderThatCommitsWithTheLastQuorum() throws Exception {
        String first = rejection(MirrorCut.StillRunningException.class);
        assertTrue(first.startsWith("Stop a ZooKeeper server, but not the leader"), first);
        leader.end(3);
        String next = rejection(MirrorCut.StillRunningException.class);
        assertTrue(next.startsWith("Stop one more"), next);
        assertEquals(next, rejection(MirrorCut.StillRunningException.class));
        leader.end(2);
        assertEquals(1, cut().takeWhenStopped(last, WAIT_NANOS).last().epoch());
    }

    @Test
    void anInterruptedCommandCancelsTheCut() throws Exception {
        leader.end(3);
        String _ = rejection(MirrorCut.StillRunningException.class);
        leader.end(2);

        var cut =
                new MirrorCut(
                        mirror.follower(),
                        mirror.clients(),
                        List.of(),
                        new MirrorCut.Options(0, false, () -> false));

        assertEquals(
                "the cutover was cancelled",
                assertThrows(
                                MirrorCut.NotReadyException.class,
                                () -> cut.takeWhenStopped(last, WAIT_NANOS))
                        .getMessage());
    }

    @Test
    void rejectsWhileAServerRunsThatWasNotNamed() throws Exception {
        leader.receiveVisitors();

        String reason =
                assertThrows(MirrorCut.NotReadyException.class, () -> cut().prepare()).getMessage();

        assertTrue(("" + reason).contains("127.0.0.1:2 was not named"), reason);
    }

    @Test
    void reportsNoMirroringWithoutALink() throws Exception {
        // The phase changes a moment before requests are forwarded.
        Await.until(
                "a commit",
                () -> mirror.clients().awaitCommit(TimeUnit.MINUTES.toNanos(1)),
                60,
                () -> "" + mirror.follower().progress());
        MirrorData.Ended _ = mirror.cut(null);

        assertEquals(MirrorFollower.Phase.CONNECTING, mirror.follower().progress().phase());
    }

    /// Both followers may have elected another leader, and committed, before they stopped.
    @Test
    void rejectsIfTheLastQuorumEndedUnproved() throws IOException {
        leader.end(3);
        leader.end(2);
        String reason = rejection(MirrorCut.NotReadyException.class);
        assertTrue(reason.contains("the current leader"), reason);
    }

    /// A leader without followers cannot commit, although a follower of another one runs.
    @Test
    void rejectsIfTheLeaderCommitsNothing() throws IOException {
        leader.stopCommitting();
        leader.end(3);
        String reason = rejection(MirrorCut.NotReadyException.class);
        assertTrue(reason.contains("commits nothing"), reason);
    }

    /// A server that restarts can form another quorum.
    @Test
    void asksAgainAfterAServerHasStarted() throws IOException {
        leader.end(3);
        String next = rejection(MirrorCut.StillRunningException.class);
        assertTrue(next.startsWith("Stop one more"), next);
        leader.startAgain(3);
        String again = rejection(MirrorCut.StillRunningException.class);
        assertTrue(again.contains("started again"), again);
        leader.end(3);
        leader.end(2);
        String reason = rejection(MirrorCut.NotReadyException.class);
        assertTrue(reason.contains("the current leader"), reason);
    }
}
