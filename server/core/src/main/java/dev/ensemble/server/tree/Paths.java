package dev.ensemble.server.tree;

import java.util.ArrayList;
import java.util.List;

/// Rules for the paths of znodes (`PathUtils` in ZooKeeper).
public final class Paths {
    public static final String ROOT = "/";
    public static final String SYSTEM = "/zookeeper";
    public static final String QUOTA = "/zookeeper/quota";
    public static final String CONFIG = "/zookeeper/config";

    private Paths() {}

    /// Returns whether a znode may have this path.
    public static boolean isValid(String path) {
        int length = path.length();
        if (length == 0 || path.charAt(0) != '/') {
            return false;
        }
        if (length == 1) {
            return true;
        }
        int segment = 1;
        for (int i = 1; i < length; i++) {
            char c = path.charAt(i);
            if (c == '/') {
                if (!isName(path, segment, i)) {
                    return false;
                }
                segment = i + 1;
            } else if (!isAllowed(c)) {
                return false;
            }
        }
        return isName(path, segment, length);
    }

    /// Returns whether a znode is built in and can never be deleted.
    public static boolean isReserved(String path) {
        return path.equals(ROOT)
                || path.equals(SYSTEM)
                || path.equals(QUOTA)
                || path.equals(CONFIG);
    }

    /// Returns whether a path is `/zookeeper` or below it.
    public static boolean isSystem(String path) {
        return isWithin(path, SYSTEM);
    }

    /// Returns whether `path` is `top` or below it.
    public static boolean isWithin(String path, String top) {
        return path.startsWith(top)
                && (top.length() == 1
                        || path.length() == top.length()
                        || path.charAt(top.length()) == '/');
    }

    /// Returns the path of the parent of a valid path other than `/`.
    public static String parent(String path) {
        int slash = path.lastIndexOf('/');
        return slash == 0 ? ROOT : path.substring(0, slash);
    }

    /// Returns all ancestors of a valid path except the root, the highest first. Their total length
    /// is quadratic in the depth, so this is not for paths that clients choose.
    public static List<String> ancestors(String path) {
        var ancestors = new ArrayList<String>();
        for (int i = path.indexOf('/', 1); i > 0; i = path.indexOf('/', i + 1)) {
            ancestors.add(path.substring(0, i));
        }
        return ancestors;
    }

    public static String child(String parent, String name) {
        return parent.length() == 1 ? ROOT + name : parent + '/' + name;
    }

    /// Returns the end of the path segment that begins at `from`.
    static int segmentEnd(byte[] path, int from) {
        int end = from;
        while (end < path.length && path[end] != '/') {
            end++;
        }
        return end;
    }

    private static boolean isName(String path, int from, int to) {
        return switch (to - from) {
            case 0 -> false;
            case 1 -> path.charAt(from) != '.';
            case 2 -> path.charAt(from) != '.' || path.charAt(from + 1) != '.';
            default -> true;
        };
    }

    /// Returns whether a path may contain this UTF-16 unit.
    ///
    /// Surrogates are rejected, and with them every character beyond U+FFFF, as in ZooKeeper.
    private static boolean isAllowed(char c) {
        return c > '\u001f'
                && (c < '\u007f' || c > '\u009f')
                && (c < '\ud800' || c > '\uf8ff')
                && c < '\ufff0';
    }
}
