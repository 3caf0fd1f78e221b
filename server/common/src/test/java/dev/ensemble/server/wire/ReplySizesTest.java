package dev.ensemble.server.wire;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.model.Reply;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.Stat;
import dev.ensemble.server.model.WatchEvent;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

final class ReplySizesTest {
    private static final String TEXT = "/aü€\uD83D\uDE00";
    private static final Stat STAT = new Stat(1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11);
    private static final List<Reply> PARTS =
            List.of(
                    new Reply.Empty(),
                    new Reply.Failed(Code.NO_NODE),
                    new Reply.Path(null),
                    new Reply.Path(TEXT),
                    new Reply.Created(TEXT, STAT),
                    new Reply.Stats(STAT),
                    new Reply.Data(null, STAT),
                    new Reply.Data(new byte[3], STAT),
                    new Reply.DataSlice(new byte[9], 2, -1, STAT),
                    new Reply.DataSlice(new byte[9], 2, 5, STAT),
                    new Reply.AclList(Acl.OPEN, STAT),
                    new Reply.Children(List.of(TEXT, ""), null),
                    new Reply.Children(List.of(), STAT),
                    new Reply.ChildCount(1),
                    new Reply.Ephemerals(List.of(TEXT)),
                    new Reply.WatchAdded(),
                    new Reply.Identities(List.of(new Id("digest", TEXT))),
                    new Reply.SaslToken(new byte[2]));

    @Test
    void everyKindOfReplyIsMeasuredExactly() {
        var request =
                new Request.MultiRead(
                        Collections.nCopies(PARTS.size(), new Request.GetData("/", false)));
        List<Reply> replies = new ArrayList<>(PARTS);
        replies.add(new Reply.Multi(PARTS));
        Set<Class<?>> kinds = new HashSet<>();
        for (Reply reply : replies) {
            ByteBuf out = Unpooled.buffer();
            ClientCodec.writeReply(out, 1, 2, request, reply);
            assertEquals(
                    out.readableBytes(),
                    ReplySizes.ofReply(reply, Long.MAX_VALUE),
                    reply::toString);
            kinds.add(reply.getClass());
        }
        assertEquals(Set.of(Reply.class.getPermittedSubclasses()), kinds);
    }

    @Test
    void anEventIsMeasuredExactly() {
        ByteBuf out = Unpooled.buffer();
        ClientCodec.writeEvent(out, 1, WatchEvent.Type.NODE_CREATED, TEXT);
        assertEquals(out.readableBytes(), ReplySizes.ofEvent(TEXT));
    }
}
