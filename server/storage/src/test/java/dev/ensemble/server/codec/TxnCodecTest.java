package dev.ensemble.server.codec;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.model.Payload;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.QuorumGroups;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.proto.StoreProto;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;

public final class TxnCodecTest {
    private static final TxnHeader HEADER =
            new TxnHeader(-5, 255, Long.MIN_VALUE + 1, 3L << 40 | 17, 1_795_000_000_000L);

    private final TxnCodec codec = new TxnCodec();

    private static byte[] bytes(int... values) {
        byte[] bytes = new byte[values.length];
        for (int i = 0; i < values.length; i++) {
            bytes[i] = (byte) values[i];
        }
        return bytes;
    }

    public static Stream<Txn> everyKind() {
        var acl = List.of(new Acl(Acl.ALL, Id.ANYONE), new Acl(-1, new Id("digest", "a:b=")));
        var members =
                Map.of(
                        1,
                        new QuorumConfig.Server(
                                1,
                                "::1",
                                2888,
                                3888,
                                QuorumConfig.Role.PARTICIPANT,
                                "0.0.0.0:2181",
                                7),
                        255,
                        new QuorumConfig.Server(
                                255,
                                "h",
                                1,
                                0,
                                QuorumConfig.Role.OBSERVER,
                                null,
                                Long.MIN_VALUE,
                                List.of(new QuorumConfig.Server.Address("::2", 65535, 1))));
        return Stream.of(
                new Txn.Create("/a/ü\u0000😀", bytes(0, 255), acl, Long.MIN_VALUE),
                new Txn.Create("/a", null, List.of(), 0),
                new Txn.Create("/a", bytes(), Acl.OPEN, 5),
                new Txn.Delete("/a"),
                new Txn.SetData("/a", bytes(1, 2, 3), Integer.MAX_VALUE),
                new Txn.SetData("/a", null, -1),
                new Txn.SetAcl("/a", acl, -7),
                new Txn.Check("/"),
                new Txn.SetCounters("/q", Integer.MAX_VALUE, -2),
                new Txn.Multi(List.of()),
                new Txn.Multi(
                        List.of(
                                new Txn.Check("/b"),
                                new Txn.Multi(List.of(new Txn.Delete("/c"))),
                                new Txn.SetData("/d", bytes(9), 1))),
                new Txn.Rejected(Code.NODE_EXISTS),
                new Txn.Rejected(Code.OK),
                new Txn.Rejected(Code.SYSTEM_ERROR),
                new Txn.RejectedMulti(List.of(Code.OK, Code.NO_NODE, Code.RUNTIME_INCONSISTENCY)),
                new Txn.CreateSession(30_000, new byte[16]),
                new Txn.AttachSession(-1),
                new Txn.CloseSession(List.of("/e1", "/e2")),
                new Txn.CloseSession(List.of()),
                new Txn.Configure(new QuorumConfig("id", 0x1_0000_0007L, members)),
                new Txn.Configure(
                        new QuorumConfig("id", 8, members)
                                .with(
                                        new QuorumGroups(
                                                Map.of(1, 7, 255, 7), Map.of(1, 0, 255, 9)))),
                new Txn.Configure(new QuorumConfig("", 0, Map.of())));
    }

    /// Compares the encoded form, since records compare arrays by reference.
    private static void assertSame(Txn expected, Txn actual) {
        var codec = new TxnCodec();
        assertEquals(expected.getClass(), actual.getClass());
        assertArrayEquals(
                codec.encode(HEADER, expected).bytes(), codec.encode(HEADER, actual).bytes());
    }

    @ParameterizedTest
    @MethodSource("everyKind")
    void decodesWhatWasEncoded(Txn txn) {
        Payload encoded = codec.encode(HEADER, txn);
        Payload decoded = codec.decode(encoded.bytes());
        assertEquals(HEADER, decoded.header());
        assertSame(txn, decoded.txn());
        assertArrayEquals(encoded.bytes(), decoded.bytes());
        for (Payload packed : List.of(encoded, decoded)) {
            packed.dropDecoded();
            assertEquals(HEADER, packed.header());
            assertSame(txn, packed.txn());
        }
    }

    @Test
    void usualTransactionsAreReadWithoutProtobuf() {
        var parts =
                List.of(
                        new Txn.Create("/ü", bytes(1), Acl.OPEN, -3),
                        new Txn.Create("/a", null, Acl.READ_ONLY, 0),
                        new Txn.SetData("/a", bytes(), -1),
                        new Txn.Check("/"),
                        new Txn.Delete("/a"));
        var all = new ArrayList<Txn>(parts);
        all.add(new Txn.Multi(List.copyOf(parts)));
        for (Txn txn : all) {
            Payload read = TxnReader.read(codec.encode(HEADER, txn).bytes(), codec);
            assertNotNull(read, txn::toString);
            assertEquals(HEADER, read.header());
            assertSame(txn, read.txn());
        }
    }

    /// Covers changed values, repeated and unknown fields, and truncated input.
    @ParameterizedTest
    @MethodSource("everyKind")
    void bothDecodersAgreeOnAnyBytes(Txn txn) {
        byte[] valid = codec.encode(HEADER, txn).bytes();
        var random = new Random(1);
        for (int i = 0; i < 3000; i++) {
            byte[] changed = Arrays.copyOf(valid, valid.length + (i % 3 - 1) * random.nextInt(4));
            for (int changes = random.nextInt(3); changes > 0; changes--) {
                int at = random.nextInt(changed.length);
                changed[at] = (byte) (changed[at] ^ 1 << random.nextInt(Byte.SIZE));
            }
            Payload read = TxnReader.read(changed, codec);
            if (read != null) {
                Payload parsed = codec.decodeWithProtobuf(changed);
                assertEquals(parsed.header(), read.header());
                assertSame(parsed.txn(), read.txn());
            }
        }
    }

    @ParameterizedTest
    @MethodSource("everyKind")
    void aConfigurationIsFoundAlsoAfterItWasDropped(Txn txn) {
        QuorumConfig expected =
                txn instanceof Txn.Configure(QuorumConfig ensemble) ? ensemble : null;
        Payload payload = Payload.undecoded(codec.encode(HEADER, txn).bytes(), codec);
        payload.dropDecoded();
        assertEquals(expected, payload.configuration());
        payload.dropDecoded();
        assertEquals(expected, payload.configuration());
    }

    /// Members of the first release cannot read -1.
    @Test
    void systemErrorIsStoredAsACodeOfTheFirstRelease() throws IOException {
        byte[] bytes = codec.encode(HEADER, new Txn.Rejected(Code.SYSTEM_ERROR)).bytes();
        assertEquals(
                Code.RUNTIME_INCONSISTENCY.number(),
                StoreProto.StoredTxn.parseFrom(bytes).getTxn().getRefused());
    }

    @Test
    void samplesCoverEveryKindOfTransaction() {
        var kinds = everyKind().map(Txn::getClass).distinct().count();
        assertEquals(Txn.class.getPermittedSubclasses().length, kinds);
    }

    @Test
    void nullAndEmptyDataDiffer() {
        var none = (Txn.Create) decoded(new Txn.Create("/a", null, Acl.OPEN, 0));
        var empty = (Txn.Create) decoded(new Txn.Create("/a", new byte[0], Acl.OPEN, 0));
        assertEquals(null, none.data());
        assertArrayEquals(new byte[0], empty.data());
    }

    private Txn decoded(Txn txn) {
        return codec.decode(codec.encode(HEADER, txn).bytes()).txn();
    }

    @Test
    void configurationIsDecodedCompletely() {
        everyKind()
                .filter(Txn.Configure.class::isInstance)
                .forEach(txn -> assertEquals(txn, decoded(txn)));
    }

    /// Any bytes must give a transaction or an [IllegalArgumentException].
    @Test
    void invalidBytesAreRejected() {
        var random = new Random(4);
        for (int i = 0; i < 20_000; i++) {
            byte[] garbage = new byte[random.nextInt(40)];
            random.nextBytes(garbage);
            rejectedOrDecoded(garbage);
        }
        everyKind()
                .forEach(txn -> {
                    byte[] good = codec.encode(HEADER, txn).bytes();
                    for (int i = 0; i < good.length; i++) {
                        rejectedOrDecoded(Arrays.copyOf(good, i));
                        byte[] changed = good.clone();
                        changed[i] ^= (byte) (1 + random.nextInt(255));
                        rejectedOrDecoded(changed);
                    }
                });
        assertThrows(IllegalArgumentException.class, () -> codec.decode(new byte[0]));
    }

    private void rejectedOrDecoded(byte[] bytes) {
        try {
            assertArrayEquals(bytes, codec.decode(bytes).bytes());
        } catch (IllegalArgumentException _) {
            // Expected for most changes.
        }
    }

    @Test
    void nestingIsLimited() {
        Txn deep = new Txn.Delete("/a");
        for (int i = 1; i < TxnCodec.MAX_DEPTH; i++) {
            deep = new Txn.Multi(List.of(deep));
        }
        assertSame(deep, decoded(deep));
        Txn deeper = new Txn.Multi(List.of(deep));
        var e = assertThrows(IllegalArgumentException.class, () -> codec.encode(HEADER, deeper));
        assertEquals("transactions nested more than 16 deep", e.getMessage());
    }

    @Test
    void groupsAndFeatureLevelsNeedVersion2() {
        var plain = QuorumConfig.declared("e", List.of());
        var groups = new QuorumGroups(Map.of(1, 1), Map.of(1, 3));
        assertEquals(1, codec.encode(HEADER, new Txn.Configure(plain)).bytes()[1]);
        byte[] bytes = codec.encode(HEADER, new Txn.Configure(plain.with(groups))).bytes();
        assertEquals(2, bytes[1]);
        assertEquals(new Txn.Configure(plain.with(groups)), codec.decode(bytes).txn());
        var raised = new Txn.Configure(plain.withFeatureLevel(QuorumConfig.HIGHEST_FEATURE_LEVEL));
        bytes = codec.encode(HEADER, raised).bytes();
        assertEquals(2, bytes[1]);
        assertEquals(raised, codec.decode(bytes).txn());
        byte[] higher =
                codec.encode(
                                HEADER,
                                new Txn.Configure(
                                        plain.withFeatureLevel(
                                                QuorumConfig.HIGHEST_FEATURE_LEVEL + 1)))
                        .bytes();
        var e = assertThrows(IllegalArgumentException.class, () -> codec.decode(higher));
        assertEquals(
                "the ensemble uses feature level 5, but this release supports only levels up to 4:"
                        + " start a newer release",
                e.getMessage());
    }

    @Test
    void unknownVersionIsRejected() {
        byte[] bytes = codec.encode(HEADER, new Txn.Delete("/a")).bytes();
        assertEquals(1, bytes[1], "the version is the first field");
        bytes[1] = 3;
        var e = assertThrows(IllegalArgumentException.class, () -> codec.decode(bytes));
        assertEquals(
                "a transaction has version 3, but this release supports only 1 to 2",
                e.getMessage());
    }
}
