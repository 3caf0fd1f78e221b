package dev.ensemble.server.process;

/// Exit codes of the server's commands. Those of a member's process are ZooKeeper's, so existing
/// supervisors understand them.
public enum ExitCode {
    NORMAL(0),
    UNEXPECTED_ERROR(1),
    /// Invalid arguments or configuration.
    INVALID_INVOCATION(2),
    DATA_DIR_INACCESSIBLE(3),
    ADMIN_SERVER_FAILED(4),
    /// The peer or client port is in use, or this user may not bind it.
    CANNOT_BIND(14),
    /// An object store is temporarily unavailable. The value is that of `EX_TEMPFAIL`.
    STORE_UNAVAILABLE(75);

    private final int number;

    ExitCode(int number) {
        this.number = number;
    }

    public int number() {
        return number;
    }
}
