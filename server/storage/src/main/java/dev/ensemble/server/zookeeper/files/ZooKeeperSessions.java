package dev.ensemble.server.zookeeper.files;

import dev.ensemble.server.model.Session;

import java.util.Random;

/// Sessions that began in a ZooKeeper ensemble.
public final class ZooKeeperSessions {
    /// `attachZxid` of every such session until a client connects to a member. It differs from
    /// [Session#LOCAL_ATTACH_ZXID], since the id of a global session of ZooKeeper may look like
    /// that of a local one here.
    public static final long ATTACH_ZXID = 1;

    private static final long SALT = 0xb341_5c00L;

    private ZooKeeperSessions() {}

    /// Returns the password of a session. All versions of ZooKeeper compute it from the id
    /// (`ZooKeeperServer.generatePasswd`).
    public static byte[] password(long session) {
        byte[] password = new byte[Session.PASSWORD_BYTES];
        new Random(session ^ SALT).nextBytes(password);
        return password;
    }

    /// Returns the session as a member stores it.
    ///
    /// @param owner myid of the member that owns it
    public static Session session(long id, int timeoutMillis, int owner) {
        return new Session(id, Math.max(1, timeoutMillis), password(id), owner, ATTACH_ZXID);
    }
}
