package dev.ensemble.server.zab.liveness;

import java.util.ArrayDeque;

/// How long a position has been behind a target, for example an acked zxid behind the commit point.
/// Both only grow.
///
/// The owner samples both at each tick, so there is no cost per transaction. All durations are
/// therefore too short by up to two ticks, and never too long.
public final class Lag {
    /// The target had this value at this time.
    private record Sample(long target, long nanos) {}

    private static final long SAMPLE_NANOS = 100_000_000;
    private static final int MAX_SAMPLES = 1024;

    /// How long [#recentStallNanos] remembers a stall.
    private static final long MEMORY_NANOS = 60_000_000_000L;

    /// Targets that have not been reached, oldest first.
    private final ArrayDeque<Sample> unreached = new ArrayDeque<>();

    private long nowNanos;
    private long position;
    private long movedNanos;
    private long recentStallNanos;
    private long recentStallEndNanos;

    /// @param clockNanos see [Progress#clockNanos]
    public void update(long clockNanos, long target, long reached) {
        if (reached != position) {
            noteStall(clockNanos, stalledNanos());
            position = reached;
            movedNanos = clockNanos;
        }
        nowNanos = clockNanos;
        while (!unreached.isEmpty() && Math.min(target, unreached.getFirst().target()) <= reached) {
            unreached.removeFirst();
        }
        Sample last = unreached.peekLast();
        boolean isNew =
                last == null
                        ? target > reached
                        : target > last.target() && clockNanos - last.nanos() >= SAMPLE_NANOS;
        if (isNew && unreached.size() < MAX_SAMPLES) {
            unreached.addLast(new Sample(target, clockNanos));
        }
    }

    private void noteStall(long clockNanos, long stallNanos) {
        if (stallNanos >= recentStallNanos()) {
            recentStallNanos = stallNanos;
            recentStallEndNanos = clockNanos;
        }
    }

    /// Returns the age of the oldest target that has not been reached; 0 if there is none.
    public long behindNanos() {
        return unreached.isEmpty() ? 0 : nowNanos - unreached.getFirst().nanos();
    }

    /// Returns for how long the position has been behind without moving at all.
    public long stalledNanos() {
        return Math.min(behindNanos(), nowNanos - movedNanos);
    }

    /// Returns the longest stall that has ended within the last minute.
    public long recentStallNanos() {
        return nowNanos - recentStallEndNanos > MEMORY_NANOS ? 0 : recentStallNanos;
    }
}
