package dev.ensemble.server.store.history;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.store.CrashingDisk;
import dev.ensemble.server.tree.Owner;
import dev.ensemble.server.tree.StateChange;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;
import java.util.Random;

/// Pins version 1 of the format, which later releases must still read.
final class UndoFileTest {
    private static final String VERSION_1 =
            "0000004ef7668b2a0101000000010000000200000002000000022f6107ffffffff0f02ac02"
                + "808080808080808080010103026970033a3a31020708032fc3a900022f6201ffffffff0f02ac02808080808080808080010000000009c70cb2";
    private static final List<Acl> ACL = List.of(new Acl(3, new Id("ip", "::1")));

    private final CrashingDisk disk = new CrashingDisk();
    private final UndoFile range = new UndoFile(0x100000001L, 0x200000002L);

    @Test
    void writesAndReadsVersion1() throws IOException {
        var writer = new UndoFile.Writer(range, disk.create("f"), Long.MAX_VALUE);
        writer.write("/a", znode(new byte[] {7, 8}));
        writer.write("/é", null);
        writer.write("/b", znode(null));
        writer.finish();
        assertEquals(VERSION_1, HexFormat.of().formatHex(disk.read("f")));

        var read = new LinkedHashMap<String, @Nullable ZnodeState>();
        range.read(disk.open("f"), _ -> true, read::put);
        assertEquals(List.of("/a", "/é", "/b"), List.copyOf(read.keySet()));
        assertArrayEquals(new byte[] {7, 8}, Objects.requireNonNull(read.get("/a")).data());
        assertNull(read.get("/é"));
        assertEquals(new ZnodeState(null, 0, ACL, -1, 2, 300, Owner.CONTAINER), read.get("/b"));
    }

    @Test
    void valuesMaySpanBlocks() throws IOException {
        byte[] data = new byte[3 * Blocks.MAX_BYTES + 5];
        new Random(1).nextBytes(data);
        var writer = new UndoFile.Writer(range, disk.create("f"), Long.MAX_VALUE);
        writer.write("/a", znode(data));
        writer.write("/b", znode(data));
        writer.finish();
        var read = new ArrayList<@Nullable ZnodeState>();
        range.read(disk.open("f"), "/b"::equals, (_, was) -> read.add(was));
        assertEquals(1, read.size());
        assertArrayEquals(data, Objects.requireNonNull(read.getFirst()).data());
    }

    private static StateChange.PutZnode znode(byte @Nullable [] data) {
        return new StateChange.PutZnode("", data, ACL, 0, 0, 0, 0, 0, -1, 2, 300, Owner.CONTAINER);
    }
}
