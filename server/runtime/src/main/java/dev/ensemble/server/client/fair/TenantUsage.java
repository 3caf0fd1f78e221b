package dev.ensemble.server.client.fair;

/// What all connections of one tenant use on this member, compared with the tenant's limits.
///
/// Thread-safe, since the connections belong to different I/O threads. Only tenants with limits
/// have an instance, so other clients take no lock.
final class TenantUsage {
    /// The rate at which a tenant may add watches while it is over its limit. A request cannot wait
    /// until another watch is removed: replies are ordered, so the client would lose its session.
    static final int SURPLUS_WATCHES_PER_SECOND = 10;

    private final ShareLimits limits;
    private final RateLimit requests;
    private final RateLimit bytes;
    private final RateLimit surplusWatches;
    private int connections;
    private int takenSlots;
    private long watches;

    TenantUsage(ShareLimits limits, long nowNanos) {
        this.limits = limits;
        this.requests = new RateLimit(limits.requestsPerSecond(), nowNanos);
        this.bytes = new RateLimit(limits.bytesPerSecond(), nowNanos);
        this.surplusWatches = new RateLimit(SURPLUS_WATCHES_PER_SECOND, nowNanos);
    }

    synchronized void join() {
        connections++;
    }

    synchronized void leave(boolean hasSlot, int ownWatches) {
        connections--;
        takenSlots -= hasSlot ? 1 : 0;
        watches -= ownWatches;
    }

    /// Takes one of the slots for connections that are served at full speed, if one is free.
    synchronized boolean tryTakeSlot() {
        boolean isFree = limits.connections() < 0 || takenSlots < limits.connections();
        takenSlots += isFree ? 1 : 0;
        return isFree;
    }

    synchronized void addWatches(int change) {
        watches += change;
    }

    // Each charge returns the nanoseconds that the connection must wait afterwards.

    synchronized long chargeRequest(long nowNanos) {
        return requests.charge(1, nowNanos);
    }

    synchronized long chargeBytes(long count, long nowNanos) {
        return bytes.charge(count, nowNanos);
    }

    synchronized long chargeNewWatch(long nowNanos) {
        boolean isSurplus = limits.watches() >= 0 && watches > limits.watches();
        return isSurplus ? surplusWatches.charge(1, nowNanos) : 0;
    }

    /// Returns whether a new instance would behave like this one.
    synchronized boolean isUnused(long nowNanos) {
        return connections == 0
                && requests.isFull(nowNanos)
                && bytes.isFull(nowNanos)
                && surplusWatches.isFull(nowNanos);
    }
}
