package dev.ensemble.server.link;

import dev.ensemble.server.codec.TxnCodec;
import dev.ensemble.server.model.Session;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.proto.PeerProto.Frame;
import dev.ensemble.server.zab.Message;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;

import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.infra.Blackhole;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;

/// Compares [FastPathCodec] with [LinkCodec] and Protobuf. One operation encodes and decodes the
/// proposal, the ack and the commit of a write of 100 bytes, in direct memory as on a link. Run by
/// `ensemble bench fast-paths`.
@State(Scope.Benchmark)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
public class FrameCodecBenchmark {
    private static final long INCARNATION = 99;
    private static final long EPOCH = 3;
    private static final long ZXID = Zxid.of(EPOCH, 4711);

    private final TxnCodec payloads = new TxnCodec();
    private final LinkCodec codec = new LinkCodec(payloads);
    private final EncodedFrame encoded = new EncodedFrame(codec);
    private final ByteBuf buffer = Unpooled.directBuffer(1024);
    private final List<Message> messages =
            List.of(
                    new Message.Proposal(
                            ZXID,
                            payloads.encode(
                                    new TxnHeader(
                                            Session.id(1, ZXID),
                                            1,
                                            INCARNATION,
                                            4711,
                                            1_700_000_000_000L),
                                    new Txn.SetData(
                                            "/services/orders/instance-0000004711",
                                            new byte[100],
                                            7))),
                    new Message.Ack(ZXID),
                    new Message.Commit(ZXID));

    @Benchmark
    public void framesFastPath(Blackhole results) {
        for (Message message : messages) {
            results.consume(FastPathCodec.write(buffer.clear(), INCARNATION, EPOCH, message));
            results.consume(FastPathCodec.read(buffer.skipBytes(Integer.BYTES), payloads));
        }
    }

    @Benchmark
    public void framesProtobuf(Blackhole results) throws IOException {
        for (Message message : messages) {
            encoded.encode(INCARNATION, EPOCH, message);
            encoded.writeTo(buffer.clear());
            results.consume(
                    codec.decode(Frame.parseFrom(buffer.skipBytes(Integer.BYTES).nioBuffer())));
        }
    }
}
