package dev.ensemble.server.member;

import dev.ensemble.server.model.AclRules;
import dev.ensemble.server.model.MemberIdentity;
import dev.ensemble.server.model.Payload;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.tree.request.TxnPreparer;
import dev.ensemble.server.zab.DiskOp;
import dev.ensemble.server.zab.Effect;
import dev.ensemble.server.zab.Event;
import dev.ensemble.server.zab.PeerConfig;
import dev.ensemble.server.zab.RecentLog;
import dev.ensemble.server.zab.RecoveredPeer;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/// The only member of its ensemble. The test controls its clock and its disk.
final class SingleMember {
    static final long MILLI = 1_000_000;

    /// Granularity of session expiry.
    static final long TICK_NANOS = 500 * MILLI;

    final List<Output> outputs = new ArrayList<>();
    final Member member;
    long nowNanos;
    private long lastDiskOpId;
    private long persistedDiskOpId;

    /// @param onEncode called with each transaction before it is encoded
    SingleMember(AclRules rules, MemberOptions options, Consumer<Txn> onEncode) {
        this(rules, options, onEncode, Tree.initial());
    }

    /// @param tree the recovered tree, at zxid 0
    SingleMember(AclRules rules, MemberOptions options, Consumer<Txn> onEncode, Tree tree) {
        var self =
                new QuorumConfig.Server(
                        1, "m1", 2888, 3888, QuorumConfig.Role.PARTICIPANT, null, 0);
        var blank = new MemberIdentity(MemberIdentity.State.BLANK, "", 1, 7, 1, Map.of());
        member =
                new Member(
                        new PeerConfig(
                                1,
                                QuorumConfig.declared("", List.of(self)),
                                PeerConfig.Bootstrap.UNANIMOUS,
                                "record",
                                new PeerConfig.Timing(
                                        100 * MILLI,
                                        400 * MILLI,
                                        8000 * MILLI,
                                        10 * MILLI,
                                        Long.MAX_VALUE),
                                QuorumConfig.HIGHEST_FEATURE_LEVEL),
                        new RecoveredPeer(blank, 0, 0, 0, Tree.initial().ensemble(), List.of(), 0),
                        tree,
                        new RecentLog(0, 100, 1 << 20),
                        new TxnPreparer(rules, new TxnPreparer.Options(true, true, false, 1)),
                        asObjects(onEncode),
                        options,
                        TICK_NANOS,
                        0);
    }

    private static Payload.Codec asObjects(Consumer<Txn> onEncode) {
        return new Payload.Codec() {
            private static final byte[] BYTES = new byte[1];

            @Override
            public Payload encode(TxnHeader header, Txn txn) {
                onEncode.accept(txn);
                return new Payload(header, txn, BYTES);
            }

            @Override
            public Payload decode(byte[] bytes) {
                throw new IllegalArgumentException("payloads stay objects here");
            }
        };
    }

    void step(Input input) {
        member.step(
                input,
                nowNanos,
                nowNanos / MILLI,
                output -> {
                    outputs.add(output);
                    if (output instanceof Output.PeerEffect(Effect.Disk(long ticket, DiskOp _))) {
                        lastDiskOpId = ticket;
                    }
                });
    }

    void tick() {
        step(new Input.PeerEvent(new Event.Tick()));
    }

    /// Completes all disk operations, and those that follow from them.
    void persist() {
        while (persistedDiskOpId < lastDiskOpId) {
            persistedDiskOpId = lastDiskOpId;
            step(new Input.PeerEvent(new Event.Persisted(persistedDiskOpId)));
        }
    }

    /// Ticks until the member leads and serves clients.
    SingleMember serving() {
        for (int i = 0; i < 5; i++) {
            tick();
            persist();
        }
        if (!member.isServing()) {
            throw new IllegalStateException("a member alone does not serve");
        }
        outputs.clear();
        return this;
    }

    /// Returns all outputs of a kind since the list was last cleared.
    <T extends Output> List<T> outputs(Class<T> kind) {
        return outputs.stream().filter(kind::isInstance).map(kind::cast).toList();
    }
}
