package dev.ensemble.server.zab;

/// The current role of a [Peer]. Each role is a state machine of its own; it ends by returning
/// another role.
sealed interface Role permits Looking, Following, Leading {
    /// Handles one event.
    ///
    /// @return the next role, in most cases this one
    Role step(Event event);

    /// Returns the reply to a member that is looking for a leader.
    Message.Notification notification();
}
