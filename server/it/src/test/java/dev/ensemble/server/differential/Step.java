package dev.ensemble.server.differential;

import java.util.List;

/// Next action of one client of a program. The clients take turns: a step ends when all its
/// responses have arrived, so the program defines the order of all requests.
sealed interface Step {
    /// Returns the number of the client.
    int client();

    /// Opens a new session. The client's old connection is closed, and its old session is left to
    /// expire.
    ///
    /// @param readOnlyByte whether the request has the read-only flag, which clients send since
    ///   ZooKeeper 3.4
    record Connect(int client, int timeoutMillis, boolean readOnlyByte) implements Step {}

    /// Reconnects to the client's session.
    ///
    /// @param takeover whether the old connection is still open then
    /// @param behind requests sent directly after the connect request
    record Reconnect(int client, boolean takeover, int timeoutMillis, List<Op> behind)
            implements Step {}

    /// Closes the connection, and tries to reconnect with a wrong password.
    record WrongPassword(int client) implements Step {}

    /// Closes the connection.
    record Drop(int client) implements Step {}

    /// Sends several requests at once.
    record Burst(int client, List<Op> ops) implements Step {}
}
