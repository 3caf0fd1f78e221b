package dev.ensemble.server.client;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.Reply;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.WatchEvent;
import dev.ensemble.server.tree.AppliedTxn;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.wire.ClientCodec;

import io.netty.buffer.ByteBuf;

import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;

/// A client that checks everything it receives against the history of transactions:
///
/// 1. Replies come in the order of the requests, and zxids never decrease.
/// 2. A read reflects the tree at its zxid, which includes everything that was published when the
///    read was sent.
/// 3. A write has a higher zxid than every reply before it, so no read has seen it.
/// 4. A watch fires exactly once, for the first change after its read, and before any reply that
///    could show that change.
final class ModelClient {
    private record Sent(int xid, Request request, long publishedZxid) {}

    private record Watch(String path, boolean isForChildren) {}

    final SlowSocket socket;
    private final EmbeddedClientServer served;
    private final Queue<Sent> pending = new ArrayDeque<>();

    /// The zxid at which each watch was set.
    private final Map<Watch, Long> watches = new HashMap<>();

    private int lastXid;
    private long repliedZxid;
    private boolean hasSentClose;

    ModelClient(EmbeddedClientServer served) {
        this.served = served;
        this.socket = served.connect();
        socket.accept(0);
    }

    void send(Request request) {
        if (!hasSentClose) {
            hasSentClose = request instanceof Request.CloseSession;
            pending.add(new Sent(++lastXid, request, served.server.tree().zxid()));
            socket.send(lastXid, request);
        }
    }

    boolean hasAllReplies() {
        return pending.isEmpty();
    }

    boolean hasSentClose() {
        return hasSentClose;
    }

    /// Checks the frames that have arrived.
    void receive() {
        for (ByteBuf frame = socket.nextFrame(); frame != null; frame = socket.nextFrame()) {
            ClientCodec.ReplyHeader header = ClientCodec.readReplyHeader(frame);
            if (header.xid() == ClientCodec.EVENT_XID) {
                checkEvent(header.zxid(), ClientCodec.readEvent(frame));
            } else {
                checkReply(header, frame);
            }
            assertFalse(frame.isReadable(), "bytes after the end of a frame");
        }
    }

    private void checkEvent(long zxid, ClientCodec.Event event) {
        boolean isForChildren = event.type() == WatchEvent.Type.NODE_CHILDREN_CHANGED.number();
        var watch = new Watch(event.path(), isForChildren);
        Long since = watches.remove(watch);
        assertNotNull(since, () -> "an event without a watch: " + event);
        assertEquals(firstChange(watch, since), zxid, "zxid of an event");
    }

    private void checkReply(ClientCodec.ReplyHeader header, ByteBuf body) {
        Sent sent = pending.remove();
        long zxid = header.zxid();
        assertEquals(sent.xid, header.xid(), "order of replies");
        assertTrue(zxid >= repliedZxid, "zxids decrease");
        assertNoEventMissing(zxid);
        boolean isWrite = sent.request instanceof Request.Write;
        if (!isWrite || header.err() != Code.SYSTEM_ERROR.number()) {
            assertEquals(0, header.err(), sent::toString);
            assertTrue(zxid >= sent.publishedZxid, "a reply from an old tree");
            assertTrue(!isWrite || zxid > repliedZxid, "a read has seen the write behind it");
            checkBody(sent.request, ClientCodec.readReply(sent.request, body), zxid);
        }
        repliedZxid = zxid;
    }

    private void checkBody(Request request, Reply reply, long zxid) {
        Tree tree = served.history.get((int) zxid - 1).tree();
        switch (request) {
            case Request.GetData(String path, boolean watch) when path != null -> {
                assertArrayEquals(tree.data(path), ((Reply.Data) reply).data());
                assertEquals(tree.stat(path), ((Reply.Data) reply).stat());
                if (watch) {
                    watches.putIfAbsent(new Watch(path, false), zxid);
                }
            }
            case Request.GetChildren(String path, boolean watch, boolean withStat)
                    when path != null -> {
                var children = (Reply.Children) reply;
                assertEquals(tree.children(path), children.names().stream().sorted().toList());
                assertEquals(withStat ? tree.stat(path) : null, children.stat());
                if (watch) {
                    watches.putIfAbsent(new Watch(path, true), zxid);
                }
            }
            case Request.MultiRead(List<Request.Read> parts) -> {
                for (int i = 0; i < parts.size(); i++) {
                    checkBody(parts.get(i), ((Reply.Multi) reply).parts().get(i), zxid);
                }
            }
            case Request.SetData(String path, byte[] data, int _) when path != null -> {
                assertArrayEquals(data, tree.data(path));
                assertEquals(zxid, ((Reply.Stats) reply).stat().mzxid());
            }
            default -> {}
        }
    }

    void assertNoEventMissing(long upToZxid) {
        watches.forEach((watch, since) ->
                assertTrue(firstChange(watch, since) > upToZxid, () -> "no event for " + watch));
    }

    private long firstChange(Watch watch, long afterZxid) {
        for (AppliedTxn applied : served.history.subList((int) afterZxid, served.history.size())) {
            for (WatchEvent event : applied.events()) {
                boolean isForChildren = event.type() == WatchEvent.Type.NODE_CHILDREN_CHANGED;
                if (watch.equals(new Watch(event.path(), isForChildren))) {
                    return applied.zxid();
                }
            }
        }
        return Long.MAX_VALUE;
    }
}
