package dev.ensemble.server.zookeeper.quorum;

import dev.ensemble.server.auth.login.LoginExchange;

import org.jspecify.annotations.Nullable;

import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;

import javax.security.sasl.SaslException;

/// SASL on the quorum port of a ZooKeeper leader (`quorum.auth.enableSasl`). It precedes every
/// other packet of a learner.
public final class QuorumAuthentication {
    private static final long MAGIC = 0x5F2435013501EDCCL;
    private static final int IN_PROGRESS = 0;
    private static final int SUCCESS = 1;
    private static final int MAX_TOKEN_BYTES = 1 << 20;

    /// Not buffered, since the bytes after the exchange belong to the link.
    private final DataInputStream in;

    private final OutputStream out;
    private int status = IN_PROGRESS;

    private QuorumAuthentication(InputStream in, OutputStream out) {
        this.in = new DataInputStream(in);
        this.out = out;
    }

    /// Authenticates a new connection.
    ///
    /// @throws SaslException if the leader does not accept the login
    public static void run(LoginExchange login, InputStream in, OutputStream out)
            throws IOException {
        var leader = new QuorumAuthentication(in, out);
        try {
            if (!login.run(leader::exchange) || leader.status != SUCCESS) {
                throw new SaslException(login + " failed: ZooKeeper did not complete the exchange");
            }
        } catch (EOFException | SocketException | SocketTimeoutException e) {
            throw new SaslException(
                    "no reply to the "
                            + login
                            + ": check that ZooKeeper has quorum.auth.enableSasl=true, and that"
                            + " both sides agree on TLS (sslQuorum)",
                    e);
        }
    }

    private byte @Nullable [] exchange(byte[] token) throws IOException {
        out.write(
                ByteBuffer.allocate(Long.BYTES + 2 * Integer.BYTES + token.length)
                        .putLong(MAGIC)
                        .putInt(IN_PROGRESS)
                        .putInt(token.length)
                        .put(token)
                        .array());
        out.flush();
        if (in.readLong() != MAGIC) {
            throw new EOFException();
        }
        status = in.readInt();
        if (status != IN_PROGRESS && status != SUCCESS) {
            throw new SaslException(
                    "ZooKeeper rejected it (with Kerberos it accepts only principals"
                            + " NAME/HOST@REALM whose HOST is in one of its server.N lines)");
        }
        int length = in.readInt();
        if (length > MAX_TOKEN_BYTES) {
            throw new SaslException("ZooKeeper's token has " + length + " bytes");
        }
        if (length < 0) {
            return null;
        }
        byte[] reply = new byte[length];
        in.readFully(reply);
        return reply;
    }
}
