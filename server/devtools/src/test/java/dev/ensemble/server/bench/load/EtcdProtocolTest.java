package dev.ensemble.server.bench.load;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;

/// Frames are written as length, type, flags, stream and payload.
final class EtcdProtocolTest {
    private final EtcdProtocol protocol = new EtcdProtocol();
    private final List<String> seen = new ArrayList<>();

    private void receive(String hex) {
        protocol.read(
                Unpooled.wrappedBuffer(ByteBufUtil.decodeHexDump(hex.replace(" ", ""))),
                new LoadProtocol.Listener() {
                    @Override
                    public void opened(boolean isAccepted) {
                        seen.add("opened");
                    }

                    @Override
                    public void answered(long token, boolean isOk) {
                        seen.add(token + (isOk ? " ok" : " failed"));
                    }

                    @Override
                    public void reply(ByteBuf frame) {
                        seen.add(ByteBufUtil.hexDump(frame));
                    }
                });
    }

    @Test
    void readIsSerializableAndRepeatedHeadersAreIndexed() {
        protocol.get(Unpooled.buffer(), "/a", 1);
        ByteBuf second = Unpooled.buffer();
        protocol.get(second, "/a", 2);
        assertEquals(
                "000006 01 04 00000003 8386c1c0bfbe 00000b 00 01 00000003 00 00000006 0a022f61 3801"
                        .replace(" ", ""),
                ByteBufUtil.hexDump(second));
    }

    @Test
    void repliesComeInAnyOrderAndOneWithoutAMessageIsAFailure() {
        for (long token : new long[] {10, 20, 30}) {
            protocol.set(Unpooled.buffer(), "/a", new byte[1], token);
        }
        receive("000001 01 04 00000005 88");
        receive("000005 00 00 00000005 0000000000");
        receive("000001 01 05 00000005 88");
        receive("000001 01 05 00000001 88");
        receive("000004 03 00 00000003 00000007");
        assertEquals(List.of("30 ok", "10 failed", "20 failed"), seen);
    }

    @Test
    void settingsAndPingsAreAcknowledged() {
        receive("000000 04 00 00000000");
        receive("000000 04 01 00000000");
        receive("000008 06 00 00000000 0102030405060708");
        assertEquals(
                List.of("000000040100000000", "opened", "0000080601000000000102030405060708"),
                seen);
    }
}
