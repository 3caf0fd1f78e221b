package dev.ensemble.server.codec;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Payload;
import dev.ensemble.server.model.Session;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.tree.Owner;
import dev.ensemble.server.tree.StateChange;

import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.State;

import java.util.Objects;
import java.util.concurrent.TimeUnit;

/// Compares [TxnReader] and [StoredZnodeReader] with Protobuf's generated parsers, on 100 bytes of
/// data. Run by `ensemble bench fast-paths`.
@State(Scope.Benchmark)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
public class StoredCodecBenchmark {
    private static final String PATH = "/services/orders/instance-0000004711";
    private static final long ZXID = Zxid.of(3, 4711);
    private static final long TIME_MILLIS = 1_700_000_000_000L;

    private final TxnCodec codec = new TxnCodec();
    private final StoredZnodeReader znodes = new StoredZnodeReader();
    private final byte[] setData = encode(new Txn.SetData(PATH, new byte[100], 7));
    private final byte[] create = encode(new Txn.Create(PATH, new byte[100], Acl.OPEN, Owner.NONE));
    private final StateChange znode =
            new StateChange.PutZnode(
                    PATH,
                    new byte[100],
                    Acl.OPEN,
                    ZXID,
                    ZXID,
                    ZXID,
                    TIME_MILLIS,
                    TIME_MILLIS,
                    7,
                    0,
                    0,
                    Owner.NONE);
    private final byte[] key = StateCodec.key(znode);
    private final byte[] value = Objects.requireNonNull(StateCodec.value(znode));

    private static byte[] encode(Txn txn) {
        return new TxnCodec()
                .encode(new TxnHeader(Session.id(1, ZXID), 1, 99, 4711, TIME_MILLIS), txn)
                .bytes();
    }

    @Benchmark
    public Payload setDataFastPath() {
        return codec.decode(setData);
    }

    @Benchmark
    public Payload setDataProtobuf() {
        return codec.decodeWithProtobuf(setData);
    }

    @Benchmark
    public Payload createFastPath() {
        return codec.decode(create);
    }

    @Benchmark
    public Payload createProtobuf() {
        return codec.decodeWithProtobuf(create);
    }

    @Benchmark
    public StateChange znodeFastPath() {
        return znodes.read(key, value);
    }

    @Benchmark
    public StateChange znodeProtobuf() {
        return StateCodec.change(key, value);
    }
}
