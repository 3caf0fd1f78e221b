package dev.ensemble.server.admin.api;

import org.jspecify.annotations.Nullable;

import java.util.List;

/// The JSON replies of history, undo and edits, shared with the commands. Zxids and sessions are
/// hexadecimal.
public final class HistoryJson {
    private HistoryJson() {}

    /// Where the history of a member begins.
    public record Begin(String zxid, @Nullable Long timeMillis) {}

    /// Has `text` or `base64`, or neither for null data.
    public record Value(
            int size, @Nullable String text, @Nullable String base64, boolean truncated) {}

    /// @param ttlMillis null unless the kind is `ttl`
    public record Znode(
            Value value, int version, List<String> acl, String kind, @Nullable Long ttlMillis) {
        public String describeKind() {
            return ttlMillis == null ? kind : "TTL " + ttlMillis + " ms";
        }
    }

    /// @param via `client`, `edit`, `undo` or `server`
    public record Who(
            @Nullable String session,
            @Nullable Integer member,
            @Nullable String address,
            List<String> identities,
            String via) {}

    public record ChangeEntry(
            String zxid,
            String previousZxid,
            long timeMillis,
            String operation,
            String path,
            Who who,
            @Nullable Znode before,
            @Nullable Znode after) {}

    public record ChangePage(
            String path,
            int member,
            Begin begin,
            @Nullable String next,
            List<ChangeEntry> changes) {}

    /// @param lines a unified diff; null if the values are equal, binary or too large
    public record DiffEntry(
            String path,
            String change,
            @Nullable Znode before,
            @Nullable Znode after,
            @Nullable List<String> lines) {}

    public record DiffPage(
            String path,
            int member,
            Begin begin,
            String at,
            String to,
            @Nullable String next,
            List<DiffEntry> differences) {}

    public record Counts(long create, long overwrite, long delete, long counter, long bytes) {
        public long steps() {
            return create + overwrite + delete + counter;
        }
    }

    public record KeptCounts(long changed, long newer, long ephemeral) {}

    public record Step(String action, String path, int size) {}

    /// @param plan the id that approves it
    /// @param next not null if the counts cover only the paths before this cursor
    /// @param blocked why the plan cannot be approved now, or null
    /// @param warnings about the first znodes of another kind; null from an older member
    public record Plan(
            String plan,
            String path,
            String to,
            @Nullable Long toTimeMillis,
            boolean overwrite,
            boolean prune,
            Begin begin,
            Counts counts,
            KeptCounts kept,
            List<Step> steps,
            long moreSteps,
            @Nullable String next,
            @Nullable String blocked,
            @Nullable List<String> warnings) {}

    public record Skipped(String path, String reason) {}

    public record UndoResult(
            boolean done,
            @Nullable String next,
            long applied,
            long skippedCount,
            List<Skipped> skipped,
            String zxid) {}

    public record EditResult(boolean done, long applied, String zxid, @Nullable Integer version) {}
}
