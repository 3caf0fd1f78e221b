package dev.ensemble.server.node;

import com.google.protobuf.InvalidProtocolBufferException;

import dev.ensemble.server.link.LinkCodec;
import dev.ensemble.server.member.Input;
import dev.ensemble.server.member.Member;
import dev.ensemble.server.member.MemberOptions;
import dev.ensemble.server.member.Output;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.AclRules;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.model.MemberIdentity;
import dev.ensemble.server.model.Payload;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.Session;
import dev.ensemble.server.model.TxnResult;
import dev.ensemble.server.process.ThreadPriority;
import dev.ensemble.server.proto.PeerProto;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.tree.request.TxnPreparer;
import dev.ensemble.server.zab.DiskOp;
import dev.ensemble.server.zab.Effect;
import dev.ensemble.server.zab.Event;
import dev.ensemble.server.zab.Hello;
import dev.ensemble.server.zab.Message;
import dev.ensemble.server.zab.PeerConfig;
import dev.ensemble.server.zab.RecentLog;
import dev.ensemble.server.zab.RecoveredPeer;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/// Warms up the JVM for a failover: three in-memory members elect leaders, transfer leadership and
/// lose their leader, dozens of times.
///
/// A process may follow for months without ever leading. Without this warm-up, the JVM would load,
/// verify and interpret the code of a new leader for the first time while all clients wait, which
/// takes longer than the failover itself. The members run the real protocol code, which uses no
/// thread, clock or file, and their messages pass through the real codec.
///
/// Owned by the thread that runs it. It shares nothing with the member of this process.
final class FailoverWarmup implements Runnable {
    private static final Logger LOG = LoggerFactory.getLogger(FailoverWarmup.class);
    private static final int MEMBER_COUNT = 3;
    private static final int LEADER_CHANGES = 60;
    private static final long MILLIS = 1_000_000;
    private static final long TICK_NANOS = 25 * MILLIS;
    private static final long TIMEOUT_NANOS = 400 * MILLIS;

    /// Ticks after which a condition that still does not hold is an error.
    private static final int MAX_TICKS = 200;

    private static final long PAUSE_NANOS = 100 * MILLIS;

    private final BooleanSupplier mayRun;
    private final AclRules aclRules;
    private final Payload.Codec payloads;
    private final LinkCodec codec;
    private final List<Participant> participants = new ArrayList<>();
    private long now = MILLIS;
    private long requests;

    /// @param mayRun false while the member of this process needs the CPU itself
    /// @param rules the ACL rules of this process; only stateless ones are used
    FailoverWarmup(BooleanSupplier mayRun, AclRules rules, Payload.Codec payloads) {
        this.mayRun = mayRun;
        this.aclRules = rules;
        this.payloads = payloads;
        this.codec = new LinkCodec(payloads);
    }

    /// One of the three members.
    private static final class Participant {
        final int myid;
        final Member member;
        final ArrayDeque<Input> inputs = new ArrayDeque<>();
        MemberIdentity.State state = MemberIdentity.State.BLANK;
        @Nullable Session session;
        long lastAnswered;

        /// True while no message reaches or leaves this member.
        boolean isolated;

        Participant(int myid, Member member) {
            this.myid = myid;
            this.member = member;
        }
    }

    @Override
    public void run() {
        ThreadPriority.lower();
        warmUp();
    }

    /// Returns whether all leader changes were completed.
    boolean warmUp() {
        long begin = System.nanoTime();
        try {
            changeLeaders();
            LOG.atDebug()
                    .addKeyValue("millis", (System.nanoTime() - begin) / MILLIS)
                    .log("the warm-up for failovers is done");
            return true;
        } catch (RuntimeException | InvalidProtocolBufferException e) {
            LOG.atWarn()
                    .setCause(e)
                    .log("the warm-up for failovers failed; the first failover may take longer");
            return false;
        } finally {
            participants.clear();
        }
    }

    private void changeLeaders() throws InvalidProtocolBufferException {
        List<QuorumConfig.Server> voters = new ArrayList<>();
        for (int id = 1; id <= MEMBER_COUNT; id++) {
            voters.add(
                    new QuorumConfig.Server(
                            id, "m" + id, 1, 1, QuorumConfig.Role.PARTICIPANT, null, 0));
        }
        QuorumConfig declared = QuorumConfig.declared("", voters);
        for (int id = 1; id <= MEMBER_COUNT; id++) {
            participants.add(new Participant(id, member(id, declared)));
        }
        participants.forEach(participant -> participant.isolated = true);
        participants.forEach(this::reconnect);
        runUntil(this::allServe);
        for (Participant participant : participants) {
            participant.inputs.add(new Input.Connect(participant.myid, 0, 30_000, new byte[16]));
            runUntil(() -> participant.session != null);
        }
        for (int change = 0; change < LEADER_CHANGES; change++) {
            writeAll();
            Participant leader = leader();
            if (change % 2 == 0) {
                isolate(leader);
                writeAll();
                reconnect(leader);
            } else {
                leader.inputs.add(new Input.TransferLeadership(change, 0, -1));
                writeAll();
                runUntil(() -> !leads(leader));
            }
            runUntil(this::allServe);
        }
    }

    private Member member(int id, QuorumConfig declared) {
        return new Member(
                new PeerConfig(
                        id,
                        declared,
                        PeerConfig.Bootstrap.UNANIMOUS,
                        "rehearsed",
                        new PeerConfig.Timing(
                                TIMEOUT_NANOS / 4,
                                TIMEOUT_NANOS,
                                20 * TIMEOUT_NANOS,
                                MILLIS,
                                Long.MAX_VALUE),
                        Hello.PROTOCOL),
                new RecoveredPeer(
                        new MemberIdentity(MemberIdentity.State.BLANK, "", id, id, 1, Map.of()),
                        0,
                        0,
                        0,
                        QuorumConfig.declared("", List.of()),
                        List.of(),
                        0),
                Tree.initial(),
                new RecentLog(0, 1000, 1 << 20),
                new TxnPreparer(aclRules, new TxnPreparer.Options(false, false, false, 1)),
                payloads,
                MemberOptions.DEFAULT,
                20 * TICK_NANOS,
                now);
    }

    private void reconnect(Participant participant) {
        participant.isolated = false;
        for (Participant other : participants) {
            if (other != participant && !other.isolated) {
                other.inputs.add(linkUp(participant));
                participant.inputs.add(linkUp(other));
            }
        }
    }

    private static Input linkUp(Participant from) {
        return new Input.PeerEvent(new Event.LinkUp(from.myid, hello(from)));
    }

    private static Hello hello(Participant participant) {
        return new Hello(
                Hello.PROTOCOL,
                "",
                participant.myid,
                participant.myid,
                1,
                participant.state,
                "rehearsed");
    }

    private void isolate(Participant participant) {
        participant.isolated = true;
        for (Participant other : participants) {
            if (other != participant) {
                other.inputs.add(new Input.PeerEvent(new Event.LinkDown(participant.myid)));
                participant.inputs.add(new Input.PeerEvent(new Event.LinkDown(other.myid)));
            }
        }
    }

    /// Writes once on each member that is not isolated, and waits for the replies.
    private void writeAll() throws InvalidProtocolBufferException {
        List<Participant> writing =
                participants.stream().filter(participant -> !participant.isolated).toList();
        long number = ++requests;
        for (Participant participant : writing) {
            Session session = Objects.requireNonNull(participant.session);
            Request.Write request =
                    number == 1
                            ? new Request.Create(
                                    Request.CreateOp.CREATE,
                                    "/" + participant.myid,
                                    new byte[100],
                                    Acl.OPEN,
                                    0,
                                    0)
                            : new Request.SetData("/" + participant.myid, new byte[100], -1);
            participant.inputs.add(
                    new Input.Write(
                            participant.myid,
                            number,
                            session.id(),
                            session.attachZxid(),
                            request,
                            List.of(Id.ANYONE)));
        }
        runUntil(
                () -> writing.stream().allMatch(participant -> participant.lastAnswered == number));
    }

    private interface Condition {
        boolean holds();
    }

    private void runUntil(Condition condition) throws InvalidProtocolBufferException {
        for (int turn = 0; !condition.holds(); turn++) {
            if (turn == MAX_TICKS) {
                throw new IllegalStateException("no progress in " + MAX_TICKS + " ticks");
            }
            while (!mayRun.getAsBoolean()) {
                LockSupport.parkNanos(PAUSE_NANOS);
            }
            now += TICK_NANOS;
            for (Participant participant : participants) {
                participant.inputs.add(new Input.PeerEvent(new Event.Tick()));
            }
            boolean busy = true;
            while (busy) {
                busy = false;
                for (Participant participant : participants) {
                    Input input = participant.inputs.poll();
                    if (input != null) {
                        busy = true;
                        step(participant, input);
                    }
                }
            }
        }
    }

    private boolean allServe() {
        return participants.stream().allMatch(participant -> participant.member.isServing())
                && participants.stream().anyMatch(FailoverWarmup::leads);
    }

    private Participant leader() {
        return participants.stream().filter(FailoverWarmup::leads).findFirst().orElseThrow();
    }

    private static boolean leads(Participant participant) {
        return participant.member.peer().nextZxid() != 0;
    }

    private void step(Participant participant, Input input) throws InvalidProtocolBufferException {
        List<Output> outputs = new ArrayList<>();
        participant.member.step(input, now, 0, outputs::add);
        for (Output output : outputs) {
            switch (output) {
                case Output.PeerEffect(
                                Effect.Send(int to, long epoch, Message message, boolean _)) ->
                        send(participant, participants.get(to - 1), epoch, message);
                case Output.PeerEffect(Effect.Disk(long operationId, DiskOp op)) -> {
                    if (op instanceof DiskOp.StoreIdentity(MemberIdentity identity)) {
                        participant.state = identity.state();
                    }
                    participant.inputs.add(new Input.PeerEvent(new Event.Persisted(operationId)));
                }
                case Output.Published published when published.connection() == participant.myid -> {
                    if (published.applied().result()
                            instanceof TxnResult.Attached(Session session)) {
                        participant.session = session;
                    }
                    participant.lastAnswered = published.number();
                }
                default -> {} // No other output matters here.
            }
        }
    }

    private void send(Participant from, Participant to, long epoch, Message message)
            throws InvalidProtocolBufferException {
        byte[] bytes = codec.encode(from.myid, epoch, message).toByteArray();
        PeerProto.Frame frame = PeerProto.Frame.parseFrom(bytes);
        Message decoded = codec.decode(frame);
        if (decoded != null && !from.isolated && !to.isolated) {
            to.inputs.add(
                    new Input.PeerEvent(
                            new Event.Received(
                                    from.myid, frame.getIncarnation(), frame.getEpoch(), decoded)));
        }
    }
}
