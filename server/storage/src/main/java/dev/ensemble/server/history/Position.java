package dev.ensemble.server.history;

/// The position of an operation in the log.
///
/// @param index its index within the transaction
public record Position(long zxid, int index) implements Comparable<Position> {
    public static final Position END = new Position(Long.MAX_VALUE, 0);

    @Override
    public int compareTo(Position other) {
        return zxid == other.zxid
                ? Integer.compare(index, other.index)
                : Long.compare(zxid, other.zxid);
    }
}
