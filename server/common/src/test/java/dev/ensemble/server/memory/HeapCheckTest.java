package dev.ensemble.server.memory;

import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.memory.HeapLayout.Clients;
import dev.ensemble.server.tree.request.CoordinationReserve;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

final class HeapCheckTest {
    private static final long MIB = 1 << 20;

    private static HeapCheck heap(long mebibytes) {
        return new HeapCheck(new HeapLayout(mebibytes * MIB), Clients.NONE, 1);
    }

    private static long number(String pattern, Exception e) {
        Matcher found = Pattern.compile(pattern).matcher(String.valueOf(e.getMessage()));
        assertTrue(found.find(), e::toString);
        return Long.parseLong(found.group(1));
    }

    @ParameterizedTest
    @ValueSource(longs = {64, 256, 2242})
    void fullTreeCanBeRestoredButNotImported(long mebibytes) throws Exception {
        HeapCheck check = heap(mebibytes);
        long capacity = check.heap().treeCapacity();
        long limit = capacity - CoordinationReserve.bytesOf(capacity);

        check.requireRoom(limit - 100);
        assertNotNull(check.warning(limit - 100));
        assertThrows(HeapTooSmallException.class, () -> check.requireRoom(limit));
        check.requireLoadable(capacity + 2 * MIB);
        assertThrows(HeapTooSmallException.class, () -> check.requireLoadable(mebibytes * MIB));
    }

    @Test
    void errorNamesTheSmallestHeapAndOneWithoutAWarning() throws Exception {
        var clients = new Clients(2_000_000, 100, 1000);
        long tree = 100 * MIB;
        heap(256).requireRoom(tree);
        var e =
                assertThrows(
                        HeapTooSmallException.class,
                        () -> heap(256).with(clients).requireRoom(tree));

        long least = number("at least ([0-9]+) MiB", e);
        heap(least).with(clients).requireRoom(tree);
        assertThrows(
                HeapTooSmallException.class, () -> heap(least - 1).with(clients).requireRoom(tree));
        assertNull(heap(number("-Xmx([0-9]+)m", e)).with(clients).warning(tree));
    }

    /// ZooKeeper 3.9 holds 680,000 watches of the same paths in 128 MiB, and 7,900 plaintext
    /// connections in 32 MiB. It may have a port for TLS that none of them uses.
    @Test
    void clientsThatMayFitCauseOnlyAWarning() throws Exception {
        for (Clients clients : List.of(new Clients(680_000, 68, 0), new Clients(0, 0, 7900))) {
            HeapCheck check = heap(128).with(clients);
            check.requireRoom(MIB);
            String warning = String.valueOf(check.warning(MIB));
            assertTrue(warning.contains("watch different paths"), warning);
        }
    }

    @Test
    void mirrorNeedsRoomForTwoTrees() throws Exception {
        long tree = 150 * MIB;
        var e =
                assertThrows(
                        HeapTooSmallException.class, () -> heap(256).forMirror().requireRoom(tree));
        HeapCheck advised = heap(number("-Xmx([0-9]+)m", e)).forMirror();
        advised.requireRoom(tree);
        advised.requireLoadable(tree);
    }

    /// The default heap of a pod of 3Gi, and znodes of 100 bytes that have been changed.
    @Test
    void tenMillionSmallZnodesFitIntoThreeGibibytes() throws Exception {
        heap(2242).requireRoom(10_000_000L * 195);
    }
}
