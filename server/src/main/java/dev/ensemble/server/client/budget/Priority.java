package dev.ensemble.server.client.budget;

/// What a client wants to keep, in the order in which a filling member rejects it. Each leaves room
/// for those after it, so that neither one client's watches nor a flood of connections stops the
/// locks of other clients.
enum Priority {
    /// More watches for a connection that has many.
    MORE_WATCHES(90),
    /// The watches that a client had before it reconnected.
    RESTORED_WATCHES(95),
    CONNECTION(98),
    /// The identities of a connection and its first few watches.
    ESSENTIALS(100);

    /// Usage of the share for connections up to which this is admitted.
    final int percent;

    Priority(int percent) {
        this.percent = percent;
    }
}
