package dev.ensemble.server.member;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.codec.TxnCodec;
import dev.ensemble.server.link.LinkCodec;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.AclRules;
import dev.ensemble.server.model.Declaration;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.model.MemberIdentity;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.Session;
import dev.ensemble.server.model.TxnResult;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.tree.request.TxnPreparer;
import dev.ensemble.server.zab.DiskOp;
import dev.ensemble.server.zab.Effect;
import dev.ensemble.server.zab.Event;
import dev.ensemble.server.zab.FrameLimits;
import dev.ensemble.server.zab.Hello;
import dev.ensemble.server.zab.PeerConfig;
import dev.ensemble.server.zab.RecentLog;
import dev.ensemble.server.zab.RecoveredPeer;
import dev.ensemble.server.zab.liveness.Liveness;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BooleanSupplier;

/// An ensemble in one thread without faults. Members and frames are real; disks and networks take
/// no time. A test fails if a frame is larger than its receiver accepts.
final class InMemoryEnsemble {
    private static final long MILLI = 1_000_000;
    private static final int DEFAULT_MAX_BUFFER = 0xfffff;

    /// Allows everything. Identities of the scheme `digest` count as authenticated.
    private static final AclRules RULES =
            new AclRules() {
                @Override
                public boolean permits(List<Acl> acl, int perm, List<Id> identities) {
                    return true;
                }

                @Override
                public boolean isValid(Id id) {
                    return true;
                }

                @Override
                public boolean isAuthenticated(Id identity) {
                    return identity.scheme().equals("digest");
                }
            };

    /// One member with one client.
    static final class TestMember {
        final int myid;
        final Member member;

        /// Largest frame that this member accepts, and the value in its hello, which is 0 for the
        /// previous release.
        final int acceptedFrameBytes;

        final int declaredFrameBytes;
        final ArrayDeque<Input> arrived = new ArrayDeque<>();
        final List<String> warnings = new ArrayList<>();
        final List<Output> outputs = new ArrayList<>();

        /// While this is set no disk operation completes.
        boolean diskHangs;

        long lastDiskOpId;
        boolean cutOff = true;
        MemberIdentity.State state = MemberIdentity.State.BLANK;
        @Nullable Session session;
        long lastRequestNumber;
        long lastAnsweredNumber;
        @Nullable TxnResult answer;

        TestMember(int myid, Member member, int acceptedFrameBytes, int declaredFrameBytes) {
            this.myid = myid;
            this.member = member;
            this.acceptedFrameBytes = acceptedFrameBytes;
            this.declaredFrameBytes = declaredFrameBytes;
        }

        boolean leads() {
            return member.peer().nextZxid() != 0;
        }
    }

    /// @param isOld whether the member runs the previous release
    record MemberKind(int juteMaxBuffer, boolean isOld, MemoryLimits memory) {
        MemberKind(int juteMaxBuffer, boolean isOld) {
            this(juteMaxBuffer, isOld, MemoryLimits.NONE);
        }

        MemberKind with(MemoryLimits limits) {
            return new MemberKind(juteMaxBuffer, isOld, limits);
        }

        static final MemberKind DEFAULT = new MemberKind(DEFAULT_MAX_BUFFER, false);
        static final MemberKind OLD = new MemberKind(DEFAULT_MAX_BUFFER, true);
    }

    final List<TestMember> all = new ArrayList<>();
    private final LinkCodec codec = new LinkCodec(new TxnCodec());
    private final Set<Set<TestMember>> cutPairs = new HashSet<>();
    private long now = MILLI;

    /// What the members are told about their links at each tick.
    private Liveness liveness = Liveness.NONE;

    /// Deliveries of in-flight messages, while [#messageDelays] holds them back.
    private @Nullable List<Runnable> underWay;

    /// Number of messages that were sent so far.
    int messageCount;

    /// Forms an ensemble in which the last member leads, and connects a client to each member.
    InMemoryEnsemble(MemberKind... kinds) {
        var voters = new ArrayList<QuorumConfig.Server>();
        for (int id = 1; id <= kinds.length; id++) {
            voters.add(
                    new QuorumConfig.Server(
                            id, "m" + id, 1, 1, QuorumConfig.Role.PARTICIPANT, null, 0));
        }
        QuorumConfig declared = QuorumConfig.declared("", voters);
        for (int id = 1; id <= kinds.length; id++) {
            MemberKind kind = kinds[id - 1];
            var limits = FrameLimits.of(kind.juteMaxBuffer);
            all.add(
                    new TestMember(
                            id,
                            member(id, declared, limits, kind.memory),
                            kind.isOld ? limits.maxSentBytes() : FrameLimits.ACCEPTED_BYTES,
                            kind.isOld ? 0 : FrameLimits.ACCEPTED_BYTES));
        }
        all.forEach(this::link);
        until(() -> all.stream().allMatch(one -> one.member.isServing()));
        for (TestMember one : all) {
            one.arrived.add(new Input.Connect(one.myid, 0, 30_000, new byte[16]));
            until(() -> one.session != null);
        }
    }

    private Member member(int id, QuorumConfig declared, FrameLimits limits, MemoryLimits memory) {
        return new Member(
                new PeerConfig(
                        id,
                        declared,
                        PeerConfig.Bootstrap.UNANIMOUS,
                        "record",
                        new PeerConfig.Timing(
                                100 * MILLI, 400 * MILLI, 8000 * MILLI, MILLI, Long.MAX_VALUE),
                        Hello.PROTOCOL,
                        limits),
                new RecoveredPeer(
                        new MemberIdentity(MemberIdentity.State.BLANK, "", id, id, 1, Map.of()),
                        0,
                        0,
                        0,
                        QuorumConfig.declared("", List.of()),
                        List.of(),
                        0),
                Tree.initial(),
                new RecentLog(0, 100_000, 32 << 20),
                new TxnPreparer(RULES, new TxnPreparer.Options(true, true, false, 1)),
                new TxnCodec(),
                MemberOptions.DEFAULT.withMemory(memory),
                500 * MILLI,
                now);
    }

    TestMember leader() {
        return all.stream().filter(TestMember::leads).findFirst().orElseThrow();
    }

    TestMember follower() {
        return all.stream().filter(one -> !one.leads() && !one.cutOff).findFirst().orElseThrow();
    }

    void link(TestMember one) {
        one.cutOff = false;
        for (TestMember other : all) {
            if (other != one && !other.cutOff) {
                other.arrived.add(linkUp(one));
                one.arrived.add(linkUp(other));
            }
        }
    }

    private static Input linkUp(TestMember from) {
        var hello =
                new Hello(
                        Hello.PROTOCOL,
                        "",
                        from.myid,
                        from.myid,
                        1,
                        from.state,
                        "record",
                        from.declaredFrameBytes,
                        new Hello.Capacity(
                                from.declaredFrameBytes == 0
                                        ? 0
                                        : from.member.treeUsage().capacityBytes(),
                                0),
                        Declaration.UNKNOWN);
        return new Input.PeerEvent(new Event.LinkUp(from.myid, hello));
    }

    void cutOff(TestMember one) {
        one.cutOff = true;
        for (TestMember other : all) {
            if (other != one && !other.cutOff) {
                other.arrived.add(new Input.PeerEvent(new Event.LinkDown(one.myid)));
                one.arrived.add(new Input.PeerEvent(new Event.LinkDown(other.myid)));
            }
        }
    }

    /// Closes the link between two members permanently.
    void cut(TestMember one, TestMember other) {
        cutPairs.add(Set.of(one, other));
        other.arrived.add(new Input.PeerEvent(new Event.LinkDown(one.myid)));
        one.arrived.add(new Input.PeerEvent(new Event.LinkDown(other.myid)));
    }

    /// Returns the result that the member's client gets.
    TxnResult write(TestMember one, Request.Write request, Id... identities) {
        ask(one, request, identities);
        until(() -> one.answer != null);
        return Objects.requireNonNull(one.answer);
    }

    void ask(TestMember one, Request.Write request, Id... identities) {
        Session session = Objects.requireNonNull(one.session);
        one.answer = null;
        one.arrived.add(
                new Input.Write(
                        one.myid,
                        ++one.lastRequestNumber,
                        session.id(),
                        session.attachZxid(),
                        request,
                        List.of(identities)));
    }

    void until(BooleanSupplier condition) {
        for (int turn = 0; !condition.getAsBoolean(); turn++) {
            assertTrue(turn < 2000, "the condition did not become true");
            tick();
        }
    }

    void tick() {
        now += 10 * MILLI;
        all.forEach(one -> one.arrived.add(new Input.PeerEvent(new Event.Tick(liveness))));
        handleArrived();
    }

    /// Lets the members measure this round trip on all links.
    void setRoundTrip(long nanos) {
        var links = new HashMap<Integer, Liveness.OfMember>();
        all.forEach(one -> links.put(one.myid, new Liveness.OfMember(0, 0, 100 * MILLI, nanos)));
        liveness = new Liveness(now, 0, 400 * MILLI, 2000 * MILLI, 5000 * MILLI, links);
        tick();
    }

    /// Handles the waiting inputs as if every message took the same time and nothing else took any.
    /// No timer runs.
    ///
    /// @return the number of one-way delays after which the condition holds; two are a round trip
    int messageDelays(BooleanSupplier condition) {
        var sent = new ArrayList<Runnable>();
        underWay = sent;
        handleArrived();
        int delays = 0;
        for (; !condition.getAsBoolean(); delays++) {
            assertFalse(sent.isEmpty(), "no message is under way, and the condition is false");
            sent.forEach(Runnable::run);
            sent.clear();
            handleArrived();
        }
        underWay = null;
        sent.forEach(Runnable::run);
        handleArrived();
        return delays;
    }

    private void handleArrived() {
        int messagesBefore = messageCount;
        for (boolean busy = true; busy; ) {
            assertTrue(messageCount - messagesBefore < 1_000_000, "the messages never stop");
            busy = false;
            for (TestMember one : all) {
                Input input = one.arrived.poll();
                if (input != null) {
                    busy = true;
                    step(one, input);
                }
            }
        }
    }

    /// Completes all outstanding disk operations.
    void resumeDisk(TestMember one) {
        one.diskHangs = false;
        one.arrived.add(new Input.PeerEvent(new Event.Persisted(one.lastDiskOpId)));
    }

    private void step(TestMember one, Input input) {
        var outputs = new ArrayList<Output>();
        one.member.step(input, now, 0, outputs::add);
        one.outputs.addAll(outputs);
        for (Output output : outputs) {
            switch (output) {
                case Output.PeerEffect(Effect.Send send) -> send(one, all.get(send.to() - 1), send);
                case Output.PeerEffect(Effect.Disk(long ticket, DiskOp op)) -> {
                    if (op instanceof DiskOp.StoreIdentity(MemberIdentity identity)) {
                        one.state = identity.state();
                    }
                    one.lastDiskOpId = ticket;
                    if (!one.diskHangs) {
                        one.arrived.add(new Input.PeerEvent(new Event.Persisted(ticket)));
                    }
                }
                case Output.PeerEffect(Effect.Warn(String text)) -> one.warnings.add(text);
                case Output.Published published when published.connection() == one.myid -> {
                    if (published.applied().result() instanceof TxnResult.Attached(var session)) {
                        one.session = session;
                    } else {
                        assertEquals(++one.lastAnsweredNumber, published.number());
                        one.answer = published.applied().result();
                    }
                }
                default -> {}
            }
        }
    }

    private void send(TestMember from, TestMember to, Effect.Send send) {
        int bytes = codec.encode(from.myid, send.epoch(), send.message()).getSerializedSize();
        assertTrue(
                bytes <= to.acceptedFrameBytes,
                () ->
                        "member %d gets a frame of %d bytes and accepts %d: %s"
                                .formatted(
                                        to.myid,
                                        bytes,
                                        to.acceptedFrameBytes,
                                        send.message().getClass().getSimpleName()));
        if (!from.cutOff && !to.cutOff && !cutPairs.contains(Set.of(from, to))) {
            var received = new Event.Received(from.myid, from.myid, send.epoch(), send.message());
            Runnable delivery = () -> to.arrived.add(new Input.PeerEvent(received));
            messageCount++;
            if (underWay == null) {
                delivery.run();
            } else {
                underWay.add(delivery);
            }
        }
    }
}
