package dev.ensemble.server.mirror;

import java.io.Closeable;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/// The leader of three ZooKeeper servers without data, as an observer sees it. Of the other two
/// only the election ports exist.
final class ScriptedLeader implements Closeable {
    private static final int REQUEST = 1;
    private static final int SYNC = 7;
    private static final int INFORM = 8;
    private static final int NEWLEADER = 10;
    private static final int FOLLOWERINFO = 11;
    private static final int UPTODATE = 12;
    private static final int DIFF = 13;
    private static final int LEADERINFO = 17;
    private static final int CLOSE_SESSION = -11;
    private static final int SYNC_REQUEST = 9;
    private static final long EPOCH = 1L << 32;
    private static final String REPORT = "Zxid: 0x100000000\nConnections: 1\nMode: leader\n";

    private interface Connection {
        void serve(Socket socket) throws IOException;
    }

    private record Packet(int type, byte[] data) {}

    private final ServerSocket clients = listen(0);
    private final ServerSocket quorum = listen(0);
    private final List<ServerSocket> elections = new ArrayList<>();
    private final AtomicLong visits = new AtomicLong();
    private volatile boolean commits = true;
    private volatile boolean hasVisitors;
    private final AtomicLong counter = new AtomicLong();

    ScriptedLeader() throws IOException {
        for (int id = 1; id <= 3; id++) {
            elections.add(listen(0));
        }
        accept(
                clients,
                socket -> {
                    int _ = socket.getInputStream().read();
                    if (hasVisitors) {
                        visits.incrementAndGet();
                    }
                    socket.getOutputStream().write(REPORT.getBytes(StandardCharsets.US_ASCII));
                });
        accept(quorum, this::lead);
    }

    private static ServerSocket listen(int port) throws IOException {
        var socket = new ServerSocket();
        socket.setReuseAddress(true);
        socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
        return socket;
    }

    private static void accept(ServerSocket port, Connection connection) {
        Thread.ofVirtual()
                .start(() -> {
                    while (!port.isClosed()) {
                        try {
                            Socket socket = port.accept();
                            Thread.ofVirtual().start(() -> serve(socket, connection));
                        } catch (IOException _) {
                            // The port is closed.
                        }
                    }
                });
    }

    private static void serve(Socket socket, Connection connection) {
        try (socket) {
            connection.serve(socket);
        } catch (IOException _) {
            // The mirror has closed the connection.
        }
    }

    int clientPort() {
        return clients.getLocalPort();
    }

    int quorumPort() {
        return quorum.getLocalPort();
    }

    /// Makes a server look stopped to others.
    void end(int id) throws IOException {
        elections.get(id - 1).close();
    }

    void startAgain(int id) throws IOException {
        elections.set(id - 1, listen(elections.get(id - 1).getLocalPort()));
    }

    /// From now on the leader closes its links instead of committing, as one without followers does
    /// after some time.
    void stopCommitting() {
        commits = false;
    }

    /// From now on the leader answers syncs. Whenever it is asked for its clients, one of them has
    /// just written and left. The mirror gets these transactions as late as possible.
    void receiveVisitors() {
        hasVisitors = true;
    }

    /// Returns the last committed transaction.
    long lastZxid() {
        return EPOCH + counter.get() + visits.get();
    }

    private String configuration() {
        var lines = new StringBuilder();
        for (int id = 1; id <= 3; id++) {
            lines.append(
                    "server.%d=127.0.0.1:%d:%d:participant\n"
                            .formatted(
                                    id,
                                    id == 1 ? quorumPort() : id,
                                    elections.get(id - 1).getLocalPort()));
        }
        return lines + "version=0";
    }

    private static Packet read(DataInputStream in) throws IOException {
        int type = in.readInt();
        long _ = in.readLong();
        byte[] data = new byte[Math.max(0, in.readInt())];
        in.readFully(data);
        if (in.readInt() > 0) {
            throw new IOException("requests with identities are not expected");
        }
        return new Packet(type, data);
    }

    private static void write(DataOutputStream out, int type, long zxid, byte[] data)
            throws IOException {
        out.writeInt(type);
        out.writeLong(zxid);
        out.writeInt(data.length);
        out.write(data);
        out.writeInt(-1); // No identities.
    }

    private void lead(Socket socket) throws IOException {
        var in = new DataInputStream(socket.getInputStream());
        var out = new DataOutputStream(socket.getOutputStream());
        int learner = read(in).type();
        write(out, LEADERINFO, EPOCH, new byte[Integer.BYTES]);
        Packet _ = read(in); // ACKEPOCH
        write(out, DIFF, EPOCH, new byte[0]);
        write(out, NEWLEADER, EPOCH, configuration().getBytes(StandardCharsets.UTF_8));
        if (learner == FOLLOWERINFO) {
            return;
        }
        Packet _ = read(in); // ACK
        write(out, UPTODATE, EPOCH, new byte[0]);
        while (true) {
            Packet next = read(in);
            if (next.type() == REQUEST) {
                if (!commits) {
                    return;
                }
                ByteBuffer request = ByteBuffer.wrap(next.data());
                if (hasVisitors && request.getInt(Long.BYTES + Integer.BYTES) == SYNC_REQUEST) {
                    while (visits.get() > 0) {
                        commit(out, 0, 0);
                        visits.decrementAndGet();
                    }
                    write(out, SYNC, EPOCH, new byte[0]);
                } else {
                    commit(out, request);
                }
            }
        }
    }

    /// Commits the close of a session.
    private void commit(DataOutputStream out, ByteBuffer request) throws IOException {
        long session = request.getLong();
        int cxid = request.getInt();
        assert request.getInt() == CLOSE_SESSION;
        commit(out, session, cxid);
    }

    private void commit(DataOutputStream out, long session, int cxid) throws IOException {
        long zxid = EPOCH + counter.incrementAndGet();
        ByteBuffer txn = ByteBuffer.allocate(3 * Long.BYTES + 2 * Integer.BYTES);
        txn.putLong(session).putInt(cxid).putLong(zxid).putLong(0).putInt(CLOSE_SESSION);
        write(out, INFORM, zxid, txn.array());
    }

    @Override
    public void close() throws IOException {
        clients.close();
        quorum.close();
        for (ServerSocket each : elections) {
            each.close();
        }
    }
}
