package dev.ensemble.server.client;

import dev.ensemble.server.model.Reply;

import java.util.ArrayDeque;

/// Replies and watch events of one connection that are ready, but wait until the client has read
/// earlier output. They keep their order.
///
/// Data of znodes is shared with the tree, not copied. Owned by the connection's I/O thread.
final class UnwrittenFrames {
    /// Limit for lists of names and for events, which the tree does not share.
    private static final long MAX_BYTES = 64 << 20;

    /// Estimated size of an entry, and of each name in a list.
    private static final long OBJECT_BYTES = 80;

    private record Frame(Runnable write, long bytes) {}

    private final ArrayDeque<Frame> frames = new ArrayDeque<>();
    private long bytes;

    void add(Reply reply, Runnable write) {
        add(write, OBJECT_BYTES + bytes(reply));
    }

    void addEvent(String path, Runnable write) {
        add(write, OBJECT_BYTES + path.length());
    }

    private void add(Runnable write, long size) {
        frames.addLast(new Frame(write, size));
        bytes += size;
    }

    void writeNext() {
        Frame next = frames.removeFirst();
        bytes -= next.bytes;
        next.write.run();
    }

    boolean isEmpty() {
        return frames.isEmpty();
    }

    int size() {
        return frames.size();
    }

    boolean areTooLarge() {
        return bytes > MAX_BYTES;
    }

    void clear() {
        frames.clear();
        bytes = 0;
    }

    private static long bytes(Reply reply) {
        return switch (reply) {
            case Reply.Children(var names, var _) -> OBJECT_BYTES * names.size();
            case Reply.Ephemerals(var paths) -> OBJECT_BYTES * paths.size();
            case Reply.Multi(var parts) ->
                    parts.stream().mapToLong(part -> OBJECT_BYTES + bytes(part)).sum();
            default -> 0;
        };
    }
}
