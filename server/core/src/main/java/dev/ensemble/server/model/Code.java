package dev.ensemble.server.model;

/// Result codes of requests, with ZooKeeper's numbers (`KeeperException.Code`).
public enum Code {
    OK(0),
    /// Internal error of the server. The request had no effect.
    SYSTEM_ERROR(-1),
    RUNTIME_INCONSISTENCY(-2),
    MARSHALLING_ERROR(-5),
    UNIMPLEMENTED(-6),
    BAD_ARGUMENTS(-8),
    UNKNOWN_SESSION(-12),
    NEW_CONFIG_NO_QUORUM(-13),
    RECONFIG_IN_PROGRESS(-14),
    NO_NODE(-101),
    NO_AUTH(-102),
    BAD_VERSION(-103),
    NO_CHILDREN_FOR_EPHEMERALS(-108),
    NODE_EXISTS(-110),
    NOT_EMPTY(-111),
    SESSION_EXPIRED(-112),
    INVALID_ACL(-114),
    AUTH_FAILED(-115),
    /// The connection no longer owns its session. Never sent: the server closes the connection
    /// instead, as ZooKeeper does.
    SESSION_MOVED(-118),
    NOT_READ_ONLY(-119),
    EPHEMERAL_ON_LOCAL_SESSION(-120),
    NO_WATCHER(-121),
    RECONFIG_DISABLED(-123),
    SESSION_CLOSED_REQUIRE_SASL_AUTH(-124),
    QUOTA_EXCEEDED(-125),
    THROTTLED_OP(-127);

    private final int number;

    Code(int number) {
        this.number = number;
    }

    /// Returns the number in ZooKeeper's protocol.
    public int number() {
        return number;
    }

    /// @throws IllegalArgumentException if no code has this number
    public static Code of(int number) {
        for (Code code : values()) {
            if (code.number == number) {
                return code;
            }
        }
        throw new IllegalArgumentException("unknown error code " + number);
    }
}
