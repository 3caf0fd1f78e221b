package dev.ensemble.server.admin.history;

import com.github.difflib.DiffUtils;
import com.github.difflib.UnifiedDiffUtils;

import dev.ensemble.server.admin.api.HistoryJson;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.store.history.ZnodeState;
import dev.ensemble.server.tree.Owner;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;

/// Formats old values: as text if they are UTF-8, and their differences line by line.
final class ZnodeText {
    static final int MAX_DIFF_BYTES = 64 << 10;
    private static final int MAX_DIFF_LINES = 2000;
    private static final int MAX_ACL_ENTRIES = 20;
    private static final int MAX_ID_CHARS = 200;
    private static final int CONTEXT_LINES = 3;

    private ZnodeText() {}

    static HistoryJson.@Nullable Znode json(@Nullable ZnodeState whole, int valueBytes) {
        if (whole == null) {
            return null;
        }
        ZnodeState znode = whole.truncated(valueBytes);
        byte[] data = znode.data();
        boolean truncated = data != null && data.length < znode.size();
        String text = data == null ? null : text(data, truncated);
        String base64 =
                data == null || text != null ? null : Base64.getEncoder().encodeToString(data);
        return new HistoryJson.Znode(
                new HistoryJson.Value(znode.size(), text, base64, truncated),
                znode.version(),
                znode.acl().stream()
                        .filter(entry -> entry.perms() != 0)
                        .limit(MAX_ACL_ENTRIES)
                        .map(ZnodeText::text)
                        .toList(),
                kind(znode.owner()),
                Owner.isTtl(znode.owner()) ? Long.valueOf(Owner.ttlMillis(znode.owner())) : null);
    }

    private static String kind(long owner) {
        if (owner == Owner.NONE || Owner.isSession(owner)) {
            return owner == Owner.NONE ? "persistent" : "ephemeral";
        }
        return owner == Owner.CONTAINER ? "container" : "ttl";
    }

    private static String text(Acl entry) {
        String name = entry.id().withoutSecret();
        return entry.id().scheme()
                + ":"
                + name.substring(0, Math.min(name.length(), MAX_ID_CHARS))
                + ":"
                + entry.letters();
    }

    /// Returns null for binary data. A truncated value may end inside a character.
    private static @Nullable String text(byte[] data, boolean truncated) {
        var chars = CharBuffer.allocate(data.length);
        boolean isValid =
                !StandardCharsets.UTF_8
                        .newDecoder()
                        .decode(ByteBuffer.wrap(data), chars, !truncated)
                        .isError();
        String text = chars.flip().toString();
        return isValid && text.indexOf('\0') < 0 ? text : null;
    }

    /// Returns a unified diff without its header; null if there is none to show.
    static @Nullable List<String> diff(@Nullable ZnodeState before, @Nullable ZnodeState after) {
        List<String> older = lines(before);
        List<String> newer = lines(after);
        if (older == null || newer == null || older.equals(newer)) {
            return null;
        }
        var patch = DiffUtils.diff(older, newer);
        List<String> lines =
                UnifiedDiffUtils.generateUnifiedDiff("", "", older, patch, CONTEXT_LINES);
        return List.copyOf(lines.subList(2, lines.size()));
    }

    private static @Nullable List<String> lines(@Nullable ZnodeState znode) {
        byte[] data = znode == null ? null : znode.data();
        if (data == null || data.length == 0) {
            return List.of();
        }
        String text = data.length > MAX_DIFF_BYTES ? null : text(data, false);
        List<String> lines = text == null ? null : List.of(text.split("\n", -1));
        return lines == null || lines.size() > MAX_DIFF_LINES ? null : lines;
    }
}
