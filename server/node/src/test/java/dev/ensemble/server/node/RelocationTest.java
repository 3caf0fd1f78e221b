package dev.ensemble.server.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.model.MemberLine;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.store.DeclaredAddresses;
import dev.ensemble.server.testkit.FreePorts;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;

final class RelocationTest {
    private static QuorumConfig.Server line(int myid, String host) {
        return new QuorumConfig.Server(
                myid, host, 2888, 3888, QuorumConfig.Role.PARTICIPANT, null, 0);
    }

    private static QuorumConfig members(String... hosts) {
        return QuorumConfig.declared(
                "e",
                IntStream.range(0, hosts.length).mapToObj(i -> line(i + 1, hosts[i])).toList());
    }

    private final Set<String> onDisk = new HashSet<>();

    private Relocation open(QuorumConfig file) {
        return new Relocation(
                file,
                Set.copyOf(onDisk),
                addresses -> {
                    onDisk.clear();
                    onDisk.addAll(addresses);
                });
    }

    private Relocation start(QuorumConfig file, QuorumConfig committed) {
        Relocation relocation = open(file);
        relocation.update(file); // An empty member knows only its file at first.
        relocation.check();
        relocation.update(committed.withVersion(7));
        relocation.check();
        return relocation;
    }

    @Test
    void fileWithOnlyNewAddressesAvoidsAllCommittedOnesAtEveryStart() {
        start(members("a", "b", "c"), members("a", "b", "c"));
        for (int starts = 0; starts < 2; starts++) {
            Relocation found = start(members("x"), members("a", "b", "c"));
            assertTrue(found.isFormer(line(1, "a")) && found.isFormer(line(3, "c")));
            assertFalse(found.isFormer(line(3, "z")));
        }
        assertEquals(DeclaredAddresses.of(members("a", "b", "c")), onDisk);
    }

    @Test
    void wildcardIsNoCommonAddress() {
        Relocation found = start(members("0.0.0.0", "y", "z"), members("0.0.0.0", "b", "c"));
        assertTrue(found.isFormer(line(2, "b")));
    }

    @Test
    void memberThatMovesAloneKeepsTheCommittedAddresses() {
        assertFalse(start(members("x", "B", "C"), members("a", "b", "c")).isFormer(line(2, "b")));
    }

    @Test
    void fileThatReconfigHasLeftBehindIsNoRelocation() {
        Relocation running = start(members("a", "b", "c"), members("a", "b", "c"));
        running.update(members("x", "y", "z").withVersion(8));
        assertFalse(running.isFormer(line(2, "y")));
        assertFalse(start(members("a", "b", "c"), members("x", "y", "z")).isFormer(line(2, "y")));
        assertFalse(start(members("a", "b", "d"), members("x", "y", "z")).isFormer(line(2, "y")));
    }

    /// The copy's first file named the other originals by mistake.
    @Test
    void copyWhoseFileIsCorrectedLeavesTheOriginalsAlone() {
        QuorumConfig originals = members("a", "b", "c");
        start(originals, originals);
        start(members("x", "b", "c"), originals);
        assertTrue(start(members("x", "y", "z"), originals).isFormer(line(2, "b")));
    }

    @Test
    void diskOfAnEarlierReleaseWasNotMovedIfItsCommittedAddressIsFree() throws IOException {
        QuorumConfig.Server own;
        try (var original = new ServerSocket(0, 1, InetAddress.ofLiteral("127.0.0.1"))) {
            own =
                    new QuorumConfig.Server(
                            1,
                            "127.0.0.1",
                            original.getLocalPort(),
                            3888,
                            QuorumConfig.Role.PARTICIPANT,
                            null,
                            0);
            assertTrue(isMovedAtStart(own, members("a", "b")));
        }
        assertFalse(isMovedAtStart(own, members("a", "b")));
        // From then on the recorded addresses decide.
        assertTrue(isMovedAtStart(own, members("c", "d")));
    }

    @Test
    void diskOfAnEarlierReleaseWasNotMovedIfOnlyItsFirstAddressIsMissing() {
        String line =
                "%1$s:%2$d:3888|127.0.0.1:%2$d:3888"
                        .formatted(FreePorts.FOREIGN_HOST, FreePorts.take());
        assertFalse(isMovedAtStart(MemberLine.parse("1", line), members("a", "b")));
    }

    private boolean isMovedAtStart(QuorumConfig.Server own, QuorumConfig file) {
        QuorumConfig committed =
                QuorumConfig.declared("e", List.of(own, line(2, "y"))).withVersion(7);
        Relocation relocation = open(file);
        relocation.start(committed, () -> ListenAddresses.canListenAs(1, committed));
        relocation.check();
        return relocation.isFormer(own);
    }
}
