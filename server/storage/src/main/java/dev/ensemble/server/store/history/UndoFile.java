package dev.ensemble.server.store.history;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.store.disk.CorruptDataException;
import dev.ensemble.server.store.disk.Disk;
import dev.ensemble.server.tree.StateChange;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// The znodes that changed between two checkpoints, as they were at the first one. A znode that
/// changed a thousand times has one entry. `docs/dev/storage.md` has the format.
///
/// @param from zxid of the earlier checkpoint
/// @param to zxid of the later checkpoint
record UndoFile(long from, long to) {
    private static final Pattern NAME =
            Pattern.compile("([0-7][0-9a-f]{15})-([0-7][0-9a-f]{15})\\.undo");
    private static final int VERSION = 1;

    // Flags of an entry.
    private static final int EXISTED = 1;
    private static final int HAS_DATA = 2;
    private static final int NEW_ACL = 4;

    /// Returns null if this is not the name of an undo file.
    static @Nullable UndoFile parse(String name) {
        Matcher parts = NAME.matcher(name);
        return parts.matches()
                ? new UndoFile(
                        Long.parseLong(parts.group(1), 16), Long.parseLong(parts.group(2), 16))
                : null;
    }

    String name() {
        return String.format("%016x-%016x", from, to) + UndoFiles.SUFFIX;
    }

    /// Encodes entries without Protobuf objects, because a checkpoint may have an entry for each
    /// write.
    static final class Writer {
        private final Blocks.Output blocks;
        private final CodedOutputStream out;
        private @Nullable List<Acl> lastAcl;

        Writer(UndoFile range, Disk.File file, long limitBytes) throws IOException {
            blocks = new Blocks.Output(file, limitBytes);
            out = CodedOutputStream.newInstance(blocks, Blocks.MAX_BYTES);
            out.writeUInt32NoTag(VERSION);
            out.writeFixed64NoTag(range.from);
            out.writeFixed64NoTag(range.to);
        }

        @SuppressWarnings("ReferenceEquality") // A tree has one instance of each ACL.
        void write(String path, StateChange.@Nullable PutZnode was) throws IOException {
            out.writeByteArrayNoTag(path.getBytes(StandardCharsets.UTF_8));
            if (was == null) {
                out.writeUInt32NoTag(0);
                return;
            }
            byte[] data = was.data();
            boolean newAcl = was.acl() != lastAcl;
            out.writeUInt32NoTag(EXISTED | (data == null ? 0 : HAS_DATA) | (newAcl ? NEW_ACL : 0));
            out.writeUInt32NoTag(was.version());
            out.writeUInt32NoTag(was.aversion());
            out.writeUInt32NoTag(was.childrenCreated());
            out.writeUInt64NoTag(was.owner());
            if (newAcl) {
                lastAcl = was.acl();
                out.writeUInt32NoTag(was.acl().size());
                for (Acl entry : was.acl()) {
                    out.writeUInt32NoTag(entry.perms());
                    out.writeStringNoTag(entry.id().scheme());
                    out.writeStringNoTag(entry.id().id());
                }
            }
            if (data != null) {
                out.writeByteArrayNoTag(data);
            }
        }

        /// Makes the file durable and returns its size.
        long finish() throws IOException {
            out.flush();
            return blocks.finish();
        }
    }

    /// Reports the entries whose path is wanted, in no particular order.
    ///
    /// @throws CorruptDataException if the file is corrupt, or has a later format
    void read(
            Disk.File file, Predicate<String> wanted, BiConsumer<String, @Nullable ZnodeState> out)
            throws IOException {
        var in = CodedInputStream.newInstance(new Blocks.Input(file));
        if (in.readUInt32() != VERSION || in.readFixed64() != from || in.readFixed64() != to) {
            throw new CorruptDataException(
                    "unknown version, or the header does not match the name");
        }
        List<Acl> acl = List.of();
        while (!in.isAtEnd()) {
            in.resetSizeCounter();
            String path = in.readString();
            int flags = in.readUInt32();
            ZnodeState was = null;
            if ((flags & EXISTED) != 0) {
                int version = in.readUInt32();
                int aversion = in.readUInt32();
                int created = in.readUInt32();
                long owner = in.readUInt64();
                acl = (flags & NEW_ACL) == 0 ? acl : readAcl(in);
                byte[] data = (flags & HAS_DATA) == 0 ? null : in.readByteArray();
                was =
                        new ZnodeState(
                                data,
                                data == null ? 0 : data.length,
                                acl,
                                version,
                                aversion,
                                created,
                                owner);
            }
            if (wanted.test(path)) {
                out.accept(path, was);
            }
        }
    }

    private static List<Acl> readAcl(CodedInputStream in) throws IOException {
        var acl = new ArrayList<Acl>();
        for (int left = in.readUInt32(); left > 0; left--) {
            acl.add(new Acl(in.readUInt32(), new Id(in.readString(), in.readString())));
        }
        return List.copyOf(acl);
    }
}
