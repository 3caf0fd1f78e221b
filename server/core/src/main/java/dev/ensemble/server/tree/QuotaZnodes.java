package dev.ensemble.server.tree;

import org.jspecify.annotations.Nullable;

import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.TreeMap;

/// Paths and content of the znodes below `/zookeeper/quota`.
///
/// For each path with a quota there are two znodes: one with the limits, which clients write, and
/// one with the usage, which the server keeps. Every member updates the usage as it applies
/// transactions, so it is equal everywhere.
public final class QuotaZnodes {
    private static final String LIMITS = "/zookeeper_limits";
    private static final String USAGE = "/zookeeper_stats";
    private static final byte[] LIMITS_SUFFIX = LIMITS.getBytes(StandardCharsets.UTF_8);
    private static final byte[] PREFIX = (Paths.QUOTA + '/').getBytes(StandardCharsets.UTF_8);

    private static final byte[] SYSTEM_NAME = TreeEditor.utf8("zookeeper");
    private static final byte[] QUOTA_NAME = TreeEditor.utf8("quota");
    private static final byte[] LIMITS_NAME = TreeEditor.utf8(LIMITS.substring(1));

    /// ZooKeeper's keys for those tenant limits that it also has.
    private static final Map<String, String> HARD_LIMIT_KEYS =
            Map.of("znodes", Text.COUNT_HARD_LIMIT, "bytes", Text.BYTE_HARD_LIMIT);

    private QuotaZnodes() {}

    public static String limitsPath(String path) {
        return Paths.QUOTA + path + LIMITS;
    }

    public static String usagePath(String path) {
        return Paths.QUOTA + path + USAGE;
    }

    /// Returns whether the znode holds the limits of some path.
    static boolean isLimitsPath(byte[] path) {
        int from = path.length - LIMITS_SUFFIX.length;
        return from >= PREFIX.length - 1
                && startsWith(path, PREFIX, 0)
                && startsWith(path, LIMITS_SUFFIX, from);
    }

    private static boolean startsWith(byte[] path, byte[] part, int from) {
        for (int i = 0; i < part.length; i++) {
            if (path[from + i] != part[i]) {
                return false;
            }
        }
        return true;
    }

    /// Returns whether a znode with this name holds the limits or the usage of a quota.
    public static boolean isQuotaName(String name) {
        return LIMITS.endsWith('/' + name) || USAGE.endsWith('/' + name);
    }

    /// Returns the content of a tenant's limits znode. ZooKeeper's tools show its hard limits and
    /// ignore the other keys.
    public static byte[] limitsText(TenantLimits limits) {
        var text = new Text().with(-1, -1);
        limits.byName()
                .forEach((name, limit) -> {
                    if (limit != TenantLimits.UNLIMITED || HARD_LIMIT_KEYS.containsKey(name)) {
                        text.numbers.put(HARD_LIMIT_KEYS.getOrDefault(name, name), limit);
                    }
                });
        return text.toBytes();
    }

    /// Reads what [#limitsText] has written.
    static TenantLimits tenantLimits(byte @Nullable [] data) {
        Map<String, Long> numbers = Text.of(data).numbers;
        return TenantLimits.of(name ->
                Math.max(
                        TenantLimits.UNLIMITED,
                        numbers.getOrDefault(
                                HARD_LIMIT_KEYS.getOrDefault(name, name), TenantLimits.UNLIMITED)));
    }

    /// Returns the path whose limits a znode holds; see [#isLimitsPath].
    static String pathOfLimits(String path) {
        return path.substring(Paths.QUOTA.length(), path.length() - LIMITS.length());
    }

    /// Returns the path whose usage the znode `path` holds, or null if it is not such a znode; an
    /// empty string for the root.
    static @Nullable String pathOfUsage(String path) {
        return path.startsWith(Paths.QUOTA + '/') && path.endsWith(USAGE)
                ? path.substring(Paths.QUOTA.length(), path.length() - USAGE.length())
                : null;
    }

    /// Returns the path whose quota applies to `path`, or null if there is none: `path` itself or
    /// its nearest ancestor with limits, except the root.
    ///
    /// Walks down below `/zookeeper/quota` once, so the cost is linear in the length of the path.
    public static @Nullable String governingPath(String path, Tree tree) {
        return governingPath(path, tree.root, tree.hash);
    }

    static @Nullable String governingPath(String path, ParentZnode root, NameHash hash) {
        int governingEnd = 0;
        Object at = child(child(root, SYSTEM_NAME, hash), QUOTA_NAME, hash);
        for (int from = 1; at != null && from < path.length(); ) {
            int slash = path.indexOf('/', from);
            int end = slash < 0 ? path.length() : slash;
            at = child(at, TreeEditor.utf8(path.substring(from, end)), hash);
            if (child(at, LIMITS_NAME, hash) != null) {
                governingEnd = end;
            }
            from = end + 1;
        }
        return governingEnd == 0 ? null : path.substring(0, governingEnd);
    }

    /// Returns the child with this name; null if it or its parent does not exist.
    private static @Nullable Object child(@Nullable Object parent, byte[] name, NameHash hash) {
        return parent instanceof ParentZnode znode
                ? Trie.find(
                        znode.children,
                        hash,
                        hash.of(name, 0, name.length, 0),
                        name,
                        0,
                        name.length)
                : null;
    }

    /// Content of a limits or usage znode: `key=number` pairs. A missing number is -1, which means
    /// no limit.
    public static final class Text {
        private static final String COUNT = "count";
        private static final String BYTES = "bytes";
        private static final String COUNT_HARD_LIMIT = "countHardLimit";
        private static final String BYTE_HARD_LIMIT = "byteHardLimit";

        private final Map<String, Long> numbers = new TreeMap<>();

        /// Returns the numbers in the data of a znode. Clients can write anything there, so other
        /// text is ignored.
        public static Text of(byte @Nullable [] data) {
            var text = new Text();
            if (data != null) {
                // Avoids regular expressions: each write below a quota parses these texts several
                // times.
                String all = new String(data, StandardCharsets.UTF_8).replace(';', ',');
                for (int from = 0, end; from < all.length(); from = end + 1) {
                    end = all.indexOf(',', from);
                    end = end < 0 ? all.length() : end;
                    text.take(all, from, end);
                }
            }
            return text;
        }

        /// Parses the pair between these indexes. A second `=` terminates its number.
        private void take(String all, int from, int end) {
            int equals = all.indexOf('=', from, end);
            if (equals < 0) {
                return;
            }
            int second = all.indexOf('=', equals + 1, end);
            try {
                numbers.put(
                        all.substring(from, equals),
                        Long.parseLong(all, equals + 1, second < 0 ? end : second, 10));
            } catch (NumberFormatException _) {
                // Treated as no limit.
            }
        }

        public long count() {
            return numbers.getOrDefault(COUNT, -1L);
        }

        public long bytes() {
            return numbers.getOrDefault(BYTES, -1L);
        }

        public long countHardLimit() {
            return numbers.getOrDefault(COUNT_HARD_LIMIT, -1L);
        }

        public long byteHardLimit() {
            return numbers.getOrDefault(BYTE_HARD_LIMIT, -1L);
        }

        Text with(long count, long bytes) {
            numbers.put(COUNT, count);
            numbers.put(BYTES, bytes);
            return this;
        }

        /// Returns the text in ZooKeeper's format: count and bytes first, then an additional `=`,
        /// at which clients of old releases stop reading.
        @Override
        public String toString() {
            var text = new StringBuilder("count=" + count() + ",bytes=" + bytes());
            String before = "=;";
            for (Map.Entry<String, Long> entry : numbers.entrySet()) {
                if (!entry.getKey().equals(COUNT) && !entry.getKey().equals(BYTES)) {
                    text.append(before).append(entry.getKey()).append('=').append(entry.getValue());
                    before = ";";
                }
            }
            return text.toString();
        }

        byte[] toBytes() {
            return toString().getBytes(StandardCharsets.UTF_8);
        }
    }
}
