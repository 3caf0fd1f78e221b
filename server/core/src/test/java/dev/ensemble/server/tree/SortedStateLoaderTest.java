package dev.ensemble.server.tree;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

final class SortedStateLoaderTest {
    private static StateChange.PutZnode znode(String path, int dataBytes) {
        return new StateChange.PutZnode(
                path, new byte[dataBytes], Acl.OPEN, 1, 1, 1, 1, 1, 0, 0, 0, 0);
    }

    private static Tree load(Tree initial, List<StateChange.PutZnode> znodes) {
        var loader = new SortedStateLoader(initial, 300);
        znodes.forEach(loader::accept);
        return loader.finish();
    }

    /// Returns the znodes in the order of the tries.
    private static List<String> paths(Tree tree) {
        List<String> paths = new ArrayList<>();
        tree.diff(
                null,
                change -> {
                    if (change instanceof StateChange.PutZnode znode) {
                        paths.add(znode.path());
                    }
                });
        return paths;
    }

    /// @param mask the bits of the first hash in which names can differ
    @ParameterizedTest
    @ValueSource(longs = {-1, 0xffff_ffff_0000_00ffL, 3})
    void manySiblingsGetTheTrieThatSingleOnesMake(long mask) {
        var strong = new SipHash(HashKey.KNOWN);
        Tree initial =
                Tree.initial((name, from, to, round) ->
                        strong.of(name, from, to, round) & (round == 0 ? mask : -1));
        List<StateChange.PutZnode> znodes = new ArrayList<>(List.of(znode("/p", 1)));
        IntStream.range(10_000, 15_000).forEach(i -> znodes.add(znode("/p/" + i, i % 7)));
        var single = new Tree.Loader(initial);
        znodes.forEach(single::accept);
        Tree expected = single.finish();

        Tree loaded = load(initial, znodes);
        assertEquals(paths(expected), paths(loaded));
        assertEquals(expected.digest(), loaded.digest());
        assertEquals(expected.stat("/p"), loaded.stat("/p"));
        assertEquals(expected.root.descendantDataBytes, loaded.root.descendantDataBytes);

        Tree emptied = loaded;
        for (StateChange.PutZnode each : znodes.reversed()) {
            var header = new TxnHeader(0, 0, 0, 0, 0);
            emptied = emptied.apply(2, header, new Txn.Delete(each.path())).tree();
        }
        assertEquals(paths(initial), paths(emptied));
        assertEquals(paths(expected), paths(loaded), "a later version changes nothing");
    }

    @Test
    void aZnodeThatComesTwiceReplacesTheFirst() {
        Tree loaded =
                load(Tree.initial(), List.of(znode("/p", 0), znode("/p/a", 1), znode("/p/a", 2)));
        assertEquals(List.of("a"), loaded.children("/p"));
        assertArrayEquals(new byte[2], loaded.data("/p/a"));
        assertEquals(Tree.initial().znodeCount() + 2, loaded.znodeCount());
    }

    @Test
    void aZnodeWithoutItsParentIsDamage() {
        List<StateChange.PutZnode> znodes = List.of(znode("/p", 0), znode("/q/a", 0));
        assertThrows(IllegalArgumentException.class, () -> load(Tree.initial(), znodes));
    }
}
