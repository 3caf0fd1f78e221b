package dev.ensemble.server.wire;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.Request.CreateOp;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.List;

/// Operations and flags that are valid in a multi.
final class MultiRequestTest {
    @ParameterizedTest
    @CsvSource({
        "CREATE, -1",
        "CREATE, 5",
        "CREATE, 6",
        "CREATE, 7",
        "CREATE2, 5",
        "CREATE2, 2147483647",
        "CONTAINER, 5",
        "CONTAINER, 6",
        "TTL, 7",
        "TTL, -1"
    })
    void anInvalidFlagMakesTheMultiMalformed(CreateOp op, int flags) {
        assertEquals(new Request.MalformedWrite(OpCode.MULTI), sent(create(op, flags)));
    }

    @ParameterizedTest
    @CsvSource({
        "CREATE, 0, CREATE",
        "CREATE, 3, CREATE",
        "CREATE, 4, CONTAINER",
        "CREATE2, 1, CREATE2",
        "CREATE2, 4, CONTAINER",
        "CONTAINER, 0, CONTAINER",
        "CONTAINER, 4, CONTAINER",
        "TTL, 5, TTL",
        "TTL, 0, TTL"
    })
    void theContainerFlagOverridesTheOpcode(CreateOp op, int flags, CreateOp read) {
        var multi = assertInstanceOf(Request.Multi.class, sent(create(op, flags)));
        var part = assertInstanceOf(Request.Create.class, multi.parts().getFirst());
        assertEquals(read, part.op());
        assertEquals(flags, part.flags());
    }

    @Test
    void aSingleCreateKeepsInvalidFlags() {
        Request create = create(CreateOp.CREATE, 99);
        var read = decode(OpCode.CREATE, create);
        assertEquals(99, assertInstanceOf(Request.Create.class, read).flags());
    }

    @Test
    void multiAndMultiReadDoNotMix() {
        var read = new Request.MultiRead(List.of(new Request.GetData("/a", false)));
        var write = new Request.Multi(List.of(new Request.Delete("/a", -1)));
        assertEquals(new Request.MalformedWrite(OpCode.MULTI), decode(OpCode.MULTI, read));
        assertEquals(
                new Request.MalformedRead(OpCode.MULTI_READ), decode(OpCode.MULTI_READ, write));
        assertEquals(read, decode(OpCode.MULTI_READ, read));
    }

    @Test
    void aMultiContainsNoMulti() {
        var inner = new Request.Multi(List.of());
        assertEquals(new Request.MalformedWrite(OpCode.MULTI), sent(inner));
        assertEquals(new Request.MalformedWrite(OpCode.MULTI), sent(new Request.CloseSession()));
    }

    private static Request sent(Request.Write part) {
        return decode(OpCode.MULTI, new Request.Multi(List.of(part)));
    }

    /// Returns the body of `request` decoded as a request of another type.
    private static Request decode(int type, Request request) {
        ByteBuf body = Unpooled.buffer();
        RequestWriter.CLIENT.write(body, request);
        return ClientCodec.decode(type, body);
    }

    private static Request.Create create(CreateOp op, int flags) {
        return new Request.Create(
                op, "/a", new byte[] {1}, Acl.OPEN, flags, op == CreateOp.TTL ? 5 : 0);
    }
}
