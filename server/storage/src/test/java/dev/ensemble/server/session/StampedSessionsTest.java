package dev.ensemble.server.session;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.codec.TxnCodec;
import dev.ensemble.server.model.ClientStamp;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.model.Payload;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;

import org.junit.jupiter.api.Test;

import java.util.List;

final class StampedSessionsTest {
    private static final Id ADDRESS = new Id("ip", "10.0.0.7");
    private final StampedSessions stamps = new StampedSessions();

    @Test
    void stampsTheFirstWriteAndEachChangeOfIdentities() {
        assertEquals("ip:10.0.0.7", write(1, 0, ADDRESS));
        assertEquals("", write(1, 0, ADDRESS));
        assertEquals("ip:10.0.0.7", write(2, 0, ADDRESS));
        assertEquals("ip:10.0.0.7\ndigest:bob", write(1, 0, ADDRESS, new Id("digest", "bob:HASH")));
    }

    @Test
    void stampsAgainWithinTheDistanceThatReadersLookBack() {
        write(1, 0, ADDRESS);
        for (int i = 1; i < ClientStamp.REPEAT_TXNS; i++) {
            assertEquals("", write(1, 0, ADDRESS));
        }
        assertEquals("ip:10.0.0.7", write(1, 0, ADDRESS));
        write(2, ClientStamp.REPEAT_BYTES, ADDRESS);
        assertEquals("ip:10.0.0.7", write(1, 0, ADDRESS));
    }

    @Test
    void aChosenNameStaysOneShortIdentity() {
        String name = "bob\nip:1.1.1.1\n!undo" + "x".repeat(5000);
        String stamp = write(1, 0, ADDRESS, new Id("sasl", name));
        ClientStamp decoded = ClientStamp.decode(stamp);
        assertEquals("10.0.0.7", decoded.address());
        assertEquals(1, decoded.identities().size());
        assertNull(decoded.action());
        assertTrue(stamp.length() < 256);
    }

    /// Returns the stamp as a follower decodes it.
    private String write(long session, int dataBytes, Id... identities) {
        var codec = new TxnCodec();
        var header = new TxnHeader(session, 1, 1, 1, 1, stamps.stamp(session, List.of(identities)));
        Payload payload = codec.encode(header, new Txn.SetData("/a", new byte[dataBytes], 1));
        stamps.proposed(payload, List.of(identities));
        return codec.decode(payload.bytes()).header().client();
    }
}
