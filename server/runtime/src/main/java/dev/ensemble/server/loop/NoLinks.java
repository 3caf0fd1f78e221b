package dev.ensemble.server.loop;

import dev.ensemble.server.link.MemberLinks;
import dev.ensemble.server.zab.Event;
import dev.ensemble.server.zab.Message;
import dev.ensemble.server.zab.liveness.FailureDetector;
import dev.ensemble.server.zab.liveness.IdleLimit;
import dev.ensemble.server.zab.liveness.Liveness;

import java.util.concurrent.TimeUnit;

/// The links of a standalone server. It only detects the pauses of this process, which is otherwise
/// the link thread's job.
public final class NoLinks implements MemberLinks {
    private final FailureDetector pauses;

    public NoLinks(int minSessionTimeoutMillis) {
        // A pause within the idle interval goes unnoticed, so that interval must be too short to
        // expire a session. It is at most half of the ceiling.
        long ceilingNanos = TimeUnit.MILLISECONDS.toNanos(minSessionTimeoutMillis) * 2 / 3;
        pauses =
                new FailureDetector(
                        new FailureDetector.Timing(
                                2 * PeerLoop.MAX_TICK_NANOS,
                                0,
                                Math.min(ceilingNanos, 2 * IdleLimit.MAX_NANOS)),
                        System.nanoTime());
    }

    @Override
    public Liveness liveness() {
        long nowNanos = System.nanoTime();
        pauses.turn(nowNanos);
        return pauses.liveness(nowNanos);
    }

    @Override
    public boolean hasTimer() {
        return false;
    }

    @Override
    public void send(int to, long epoch, Message message) {}

    @Override
    public void sendUrgent(int to, long epoch, Message message) {}

    @Override
    public void flush() {}

    @Override
    public void acknowledge(Event event) {}

    @Override
    public void disconnect(int peer, String reason) {}

    @Override
    public void setLeader(int known) {}

    @Override
    public void setIdleLimit(long nanos) {
        pauses.setIdleLimit(nanos, System.nanoTime());
    }

    @Override
    public void announceStarts() {}

    @Override
    public void resume() {}
}
