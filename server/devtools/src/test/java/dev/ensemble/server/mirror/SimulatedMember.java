package dev.ensemble.server.mirror;

import dev.ensemble.server.auth.AuthSchemes;
import dev.ensemble.server.client.MemberInbox;
import dev.ensemble.server.codec.TxnCodec;
import dev.ensemble.server.config.Config;
import dev.ensemble.server.member.Input;
import dev.ensemble.server.member.Member;
import dev.ensemble.server.member.Output;
import dev.ensemble.server.memory.MemoryBudget;
import dev.ensemble.server.node.ClientAuthentication;
import dev.ensemble.server.node.MemberFactory;
import dev.ensemble.server.process.StartFailure;
import dev.ensemble.server.simulation.core.Schedule;
import dev.ensemble.server.simulation.core.Violation;
import dev.ensemble.server.store.RecoveredData;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.zab.Effect;
import dev.ensemble.server.zab.Event;

import java.util.List;
import java.util.function.Consumer;

/// The member that a mirror has become: the real [Member], alone in its ensemble.
final class SimulatedMember implements MemberInbox {
    private static final long TICK_NANOS = 40 * Schedule.MILLIS;
    private static final long SYNC_NANOS = 300_000;

    private final SimulatedWorld world;
    private final Consumer<List<Output>> clients;
    private final SimulatedLine disk;
    private final Member member;
    private boolean isStepping;

    private static AuthSchemes schemes(Config config) {
        try {
            return ClientAuthentication.of(config.auth()).schemes();
        } catch (StartFailure e) {
            throw new AssertionError(e);
        }
    }

    /// @param clients receives the results
    SimulatedMember(
            SimulatedWorld world,
            Config config,
            RecoveredData data,
            Consumer<List<Output>> clients) {
        this.world = world;
        this.clients = clients;
        this.disk = new SimulatedLine(world.schedule(), world.random(), SYNC_NANOS, () -> false);
        this.member =
                new MemberFactory(config, MemoryBudget.of(1L << 30, 1L << 30), false, data)
                        .member(schemes(config), new TxnCodec(), world.nowNanos());
        world.schedule().after(0, this::tick);
    }

    Tree tree() {
        return member.tree();
    }

    private void tick() {
        step(new Input.PeerEvent(new Event.Tick()));
        world.schedule().after(TICK_NANOS, this::tick);
    }

    @Override
    public boolean isFull(int pending) {
        return false;
    }

    @Override
    public void submit(List<Input> batch) {
        if (isStepping) {
            world.schedule().after(0, () -> submit(batch));
        } else {
            batch.forEach(this::step);
        }
    }

    private void step(Input input) {
        isStepping = true;
        member.step(input, world.nowNanos(), world.nowMillis(), this::perform);
        isStepping = false;
    }

    private void perform(Output output) {
        switch (output) {
            case Output.PeerEffect(Effect.Disk(long number, var _)) ->
                    disk.send(() -> step(new Input.PeerEvent(new Event.Persisted(number))));
            case Output.PeerEffect(Effect.Halt(String reason)) ->
                    throw new Violation("the member stops: " + reason);
            case Output.RequestError(String kind, Throwable cause) ->
                    throw new Violation("the member fails on a " + kind, cause);
            case Output.PeerEffect _, Output.AdminAnswered _ -> {}
            default -> clients.accept(List.of(output));
        }
    }
}
