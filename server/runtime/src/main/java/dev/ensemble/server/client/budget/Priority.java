package dev.ensemble.server.client.budget;

/// Kinds of long-term client memory, in the order in which a member rejects them as its memory
/// fills. Each leaves room for the later ones, so that neither one client's watches nor a flood of
/// connections breaks the locks of other clients.
enum Priority {
    /// More watches for a connection that has many.
    MORE_WATCHES(90),
    /// The watches that a client had before it reconnected.
    RESTORED_WATCHES(95),
    CONNECTION(98),
    /// The identities of a connection and its first few watches.
    ESSENTIALS(100);

    /// Usage of the connections' share up to which this kind is admitted.
    final int percent;

    Priority(int percent) {
        this.percent = percent;
    }
}
