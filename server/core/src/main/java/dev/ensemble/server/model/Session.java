package dev.ensemble.server.model;

/// A client's session, as part of the replicated state.
///
/// @param timeoutMillis as negotiated when the client last connected
/// @param password 16 bytes; must never be changed
/// @param ownerMyid myid of the member that the client is connected to; 0 while the session is
///   being closed
/// @param attachZxid zxid of the transaction that attached the session to its current connection.
///   Requests that carry another value come from an older connection and are rejected
public record Session(long id, int timeoutMillis, byte[] password, int ownerMyid, long attachZxid) {
    public static final int PASSWORD_BYTES = 16;

    /// Value of `attachZxid` for a local session, until another connection takes it over.
    public static final long LOCAL_ATTACH_ZXID = 0;

    private static final long LOCAL_BIT = 1L << 55;

    /// Returns the id of a session that is created by a transaction. Its top byte is the myid, the
    /// rest comes from the zxid, so ids are unique in the ensemble.
    ///
    /// @param myid of the member that the client is connected to
    /// @param zxid of the createSession
    public static long id(int myid, long zxid) {
        return ((long) myid << 56) | ((Zxid.epoch(zxid) & 0x7f_ffffL) << 32) | Zxid.counter(zxid);
    }

    /// Returns the id of a local session, which only one member knows. A bit marks it, so it never
    /// equals the id of a global session.
    ///
    /// @param number must be unique at this member; its lower 55 bits are used
    public static long localId(int myid, long number) {
        return ((long) myid << 56) | LOCAL_BIT | (number & (LOCAL_BIT - 1));
    }

    /// Compares in constant time, so that a client cannot guess the password byte by byte.
    public boolean hasPassword(byte[] shown) {
        if (shown.length != password.length) {
            return false;
        }
        int difference = 0;
        for (int i = 0; i < password.length; i++) {
            difference |= password[i] ^ shown[i];
        }
        return difference == 0;
    }

    /// Returns whether the leader has begun to close this session. No client can use it any more,
    /// and its ephemerals are being deleted.
    public boolean isClosing() {
        return ownerMyid == 0;
    }

    /// Returns whether the session began as a local one. It may have become a global session since.
    public static boolean isLocal(long id) {
        return (id & LOCAL_BIT) != 0;
    }
}
