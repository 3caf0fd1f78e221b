package dev.ensemble.server.zookeeper.files;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Id;

import org.jspecify.annotations.Nullable;

import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;

/// Writes the compound types of Jute, ZooKeeper's serialization format. [JuteReader] reads them.
public final class JuteWriter {
    private static final int NULL = -1;

    private JuteWriter() {}

    public static void writeBuffer(DataOutputStream out, byte @Nullable [] bytes)
            throws IOException {
        if (bytes == null) {
            out.writeInt(NULL);
        } else {
            out.writeInt(bytes.length);
            out.write(bytes);
        }
    }

    public static void writeText(DataOutputStream out, String text) throws IOException {
        writeBuffer(out, text.getBytes(StandardCharsets.UTF_8));
    }

    public static void writeAcl(DataOutputStream out, List<Acl> acl) throws IOException {
        out.writeInt(acl.size());
        for (Acl each : acl) {
            out.writeInt(each.perms());
            writeId(out, each.id());
        }
    }

    public static void writeId(DataOutputStream out, Id id) throws IOException {
        writeText(out, id.scheme());
        writeText(out, id.id());
    }
}
