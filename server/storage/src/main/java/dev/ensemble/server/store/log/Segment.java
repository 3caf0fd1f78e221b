package dev.ensemble.server.store.log;

/// The valid part of one log file. Owned by its [TxnLog].
public final class Segment {
    private static final String SUFFIX = ".log";

    final String name;
    final long id;

    /// Zxid of the entry before the first one.
    final long previous;

    /// Zxid of the last entry.
    public long last;

    /// Offset for the next batch.
    long end;

    Segment(String name, long id, long previous, long last, long end) {
        this.name = name;
        this.id = id;
        this.previous = previous;
        this.last = last;
        this.end = end;
    }

    public static boolean isName(String name) {
        return name.endsWith(SUFFIX) && name.length() == 16 + SUFFIX.length();
    }

    /// Returns the name of the segment whose first entry has this zxid.
    public static String name(long firstZxid) {
        return String.format("%016x", firstZxid) + SUFFIX;
    }
}
