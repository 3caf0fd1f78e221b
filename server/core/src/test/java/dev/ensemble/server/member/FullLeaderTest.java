package dev.ensemble.server.member;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.model.AclRules;
import dev.ensemble.server.model.MemberIdentity;
import dev.ensemble.server.model.Payload;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Session;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.tree.request.TxnPreparer;
import dev.ensemble.server.zab.DiskOp;
import dev.ensemble.server.zab.Effect;
import dev.ensemble.server.zab.Event;
import dev.ensemble.server.zab.Hello;
import dev.ensemble.server.zab.Message;
import dev.ensemble.server.zab.Peer;
import dev.ensemble.server.zab.PeerConfig;
import dev.ensemble.server.zab.RecentLog;
import dev.ensemble.server.zab.RecoveredPeer;

import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;

/// The disk of the leader is full. Its two followers have space, but do not catch up.
final class FullLeaderTest {
    private static final long MILLI = 1_000_000;
    private static final long EPOCH = 2;

    private static final Payload.Codec AS_OBJECTS =
            new Payload.Codec() {
                @Override
                public Payload encode(TxnHeader header, Txn txn) {
                    return new Payload(header, txn, new byte[1]);
                }

                @Override
                public Payload decode(byte[] bytes) {
                    throw new IllegalArgumentException("payloads stay objects here");
                }
            };

    private final Member member = member();
    private long nowNanos;
    private long asked;

    private static Member member() {
        List<QuorumConfig.Server> voters =
                List.of(1, 2, 3).stream()
                        .map(id ->
                                new QuorumConfig.Server(
                                        id,
                                        "m" + id,
                                        2888,
                                        3888,
                                        QuorumConfig.Role.PARTICIPANT,
                                        null,
                                        0))
                        .toList();
        var identity =
                new MemberIdentity(
                        MemberIdentity.State.MEMBER, "e", 1, 1, 1, Map.of(1, 1L, 2, 2L, 3, 3L));
        return new Member(
                new PeerConfig(
                        1,
                        QuorumConfig.declared("e", voters),
                        PeerConfig.Bootstrap.UNANIMOUS,
                        "record",
                        new PeerConfig.Timing(
                                100 * MILLI,
                                1_000_000 * MILLI,
                                1_000_000 * MILLI,
                                10 * MILLI,
                                Long.MAX_VALUE),
                        Hello.PROTOCOL),
                new RecoveredPeer(identity, 1, 1, 0, Tree.initial().ensemble(), List.of(), 0),
                Tree.initial(),
                new RecentLog(0, 100, 1 << 20),
                new TxnPreparer(AclRules.PERMIT_ALL, new TxnPreparer.Options(true, true, false, 1)),
                AS_OBJECTS,
                new MemberOptions(
                        ContainerReaperOptions.DEFAULT,
                        false,
                        false,
                        false,
                        0,
                        2,
                        1,
                        MemoryLimits.NONE),
                500 * MILLI,
                0);
    }

    private void step(Input input) {
        member.step(
                input,
                nowNanos,
                0,
                output -> {
                    if (output instanceof Output.PeerEffect(Effect.Disk(long ticket, DiskOp _))) {
                        asked = ticket;
                    }
                });
    }

    private void step(Event event) {
        step(new Input.PeerEvent(event));
    }

    /// Both followers send the same message, and all disk operations complete.
    private void hear(long epoch, Message message) {
        for (int from : List.of(2, 3)) {
            step(new Event.Received(from, from, epoch, message));
        }
        step(new Event.Persisted(asked));
        step(new Event.Persisted(asked));
    }

    private void lead() {
        step(new Event.Tick());
        for (int id : List.of(2, 3)) {
            var hello =
                    new Hello(
                            Hello.PROTOCOL, "e", id, id, 1, MemberIdentity.State.MEMBER, "record");
            step(new Event.LinkUp(id, hello));
        }
        hear(
                0,
                new Message.Notification(
                        Message.State.LOOKING,
                        1,
                        0,
                        1,
                        1,
                        MemberIdentity.State.MEMBER,
                        Map.of(),
                        0));
        hear(0, new Message.FollowerInfo(1, 0));
        hear(EPOCH, new Message.AckEpoch(true, 1, 0, List.of()));
        hear(EPOCH, new Message.AckNewLeader());
        hear(EPOCH, new Message.Ack(Zxid.of(EPOCH, 1)));
        assertEquals(Peer.RoleName.LEADER, member.peer().role());
        assertEquals(Zxid.of(EPOCH, 1), member.tree().zxid(), "the founding configuration");
    }

    /// Each attempt delays writes for 250 ms. Fails if the leader tries again at each tick.
    @Test
    @DisplayName(
            "safety rule 13: a leader that cannot hand over does not delay writes again and again")
    void transfersNowAndThen() {
        lead();
        step(
                new Input.Connect(
                        1, 0, 4000, new byte[Session.PASSWORD_BYTES])); // no follower acks this
        step(new Event.DiskSpace(true));
        int ticks = 0;
        int holding = 0;
        while (nowNanos < 60_000 * MILLI) {
            nowNanos += 25 * MILLI;
            step(new Event.Tick());
            ticks++;
            holding += member.peer().isTransferring() ? 1 : 0;
        }
        assertEquals(Peer.RoleName.LEADER, member.peer().role());
        assertTrue(holding > 10, "the leader never tried to hand over");
        assertTrue(holding < ticks / 20, holding + " of " + ticks + " ticks");
    }
}
