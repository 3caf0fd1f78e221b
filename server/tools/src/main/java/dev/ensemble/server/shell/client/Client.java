package dev.ensemble.server.shell.client;

import dev.ensemble.server.auth.login.LoginExchange;
import dev.ensemble.server.auth.login.SaslLogin;
import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.Reply;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.tls.TlsDialer;
import dev.ensemble.server.wire.ClientCodec;
import dev.ensemble.server.wire.Handshake;
import dev.ensemble.server.wire.MalformedException;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;

import org.jspecify.annotations.Nullable;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.UnknownHostException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

import javax.security.sasl.SaslException;

/// One session with an ensemble. After a lost connection the client connects to the next member
/// with the same session, authentication and watches. Pending requests fail then, since their
/// outcome is unknown.
///
/// Thread-safe. Has two threads, one for reading and one for pings. Listeners are called on the
/// reading one.
public final class Client implements AutoCloseable {
    public enum State {
        CONNECTING,
        CONNECTED,
        CLOSED,
        EXPIRED,
        AUTH_FAILED
    }

    /// Receives watch events and changes of the state.
    public interface Listener {
        /// Ignores all events.
        Listener NONE =
                new Listener() {
                    @Override
                    public void fired(int type, String path, long zxid) {}

                    @Override
                    public void changed(State state) {}
                };

        /// @param type number of a `WatchEvent.Type`
        void fired(int type, String path, long zxid);

        void changed(State state);

        /// The client continues without its optional SASL login.
        default void loginSkipped(String reason) {}
    }

    private static final int AUTH_XID = -4;
    private static final int SET_WATCHES_XID = -8;
    private static final int MAX_FRAME_BYTES = 64 << 20;
    private static final int RETRY_MILLIS = 200;

    private final List<InetSocketAddress> addresses;
    private final Listener listener;
    private final Options options;
    private final ArrayDeque<Pending> pending = new ArrayDeque<>();
    private final List<Request.Auth> auths = new ArrayList<>();
    private final ClientWatches watches = new ClientWatches();

    private State state = State.CONNECTING;
    private @Nullable Socket socket;
    private @Nullable CompletableFuture<Response> authAnswer;
    private String problem = "no attempt yet";
    private @Nullable String loginProblem;
    private boolean closing;
    private int timeoutMillis;
    private int lastXid;
    private long session;
    private byte[] password = new byte[16];
    private long lastZxid;

    private record Pending(int xid, Request request, CompletableFuture<Response> answer) {}

    private Client(ConnectString where, int timeoutMillis, Options options, Listener listener) {
        this.options = options;
        this.addresses = new ArrayList<>(where.addresses());
        Collections.shuffle(addresses);
        this.timeoutMillis = timeoutMillis;
        this.listener = listener;
    }

    /// Options of the connection.
    ///
    /// @param tls null: plaintext
    /// @param readOnly whether a member without a quorum is accepted, if it serves reads
    /// @param sasl the login on each new connection; null for none
    /// @param requiresSasl whether the session fails if there is no ticket, or the server ignores
    ///   the login. A rejected login always fails it
    public record Options(
            @Nullable TlsDialer tls,
            boolean readOnly,
            @Nullable SaslLogin sasl,
            boolean requiresSasl) {
        public static final Options PLAIN = new Options(null, false, null, false);
    }

    /// Starts a session in plaintext. Returns at once; see [#awaitConnected].
    ///
    /// @param timeoutMillis requested session timeout
    public static Client start(ConnectString where, int timeoutMillis, Listener listener) {
        return start(where, timeoutMillis, Options.PLAIN, listener);
    }

    /// Starts a session. Returns at once; see [#awaitConnected].
    ///
    /// @param timeoutMillis requested session timeout
    public static Client start(
            ConnectString where, int timeoutMillis, Options options, Listener listener) {
        var client = new Client(where, timeoutMillis, options, listener);
        Thread.ofPlatform().daemon().name("client-read").start(client::readLoop);
        Thread.ofPlatform().daemon().name("client-ping").start(client::pingLoop);
        return client;
    }

    public synchronized State state() {
        return state;
    }

    public synchronized long session() {
        return session;
    }

    /// Returns why the client is not connected.
    public synchronized String problem() {
        return problem;
    }

    /// Waits until the client is connected.
    ///
    /// @throws IOException on timeout, or if the session is no longer usable
    public synchronized void awaitConnected(long millis) throws IOException {
        long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
        while (state == State.CONNECTING) {
            long left = TimeUnit.NANOSECONDS.toMillis(deadline - System.nanoTime());
            if (left <= 0) {
                throw new IOException(problem);
            }
            pause(left);
        }
        if (state != State.CONNECTED) {
            throw new IOException(loginProblem == null ? "the session is " + state : loginProblem);
        }
    }

    /// Waits until the state changes or the timeout expires. May return early.
    @SuppressWarnings("WaitNotInLoop") // Each caller checks its condition again.
    private synchronized void pause(long millis) {
        try {
            wait(millis);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            change(State.CLOSED);
        }
    }

    /// Sends a request on the current connection.
    ///
    /// Callers limit the requests in flight to a few thousand. While this method waits for the
    /// server to read, no response is read, and a server with too many unread responses stops
    /// reading.
    ///
    /// @return the response; fails with an [IOException] if the connection is lost first
    public synchronized CompletableFuture<Response> send(Request request) {
        var answer = new CompletableFuture<Response>();
        if (state != State.CONNECTED) {
            answer.completeExceptionally(new IOException("not connected: " + problem));
            return answer;
        }
        lastXid++;
        pending.add(new Pending(lastXid, request, answer));
        write(lastXid, request);
        return answer;
    }

    /// Waits for a connection, sends a request, and waits for its response.
    public Response call(Request request) throws IOException {
        awaitConnected(timeoutMillis());
        return await(send(request));
    }

    /// Waits for a response, at most for the session timeout.
    public Response await(CompletableFuture<Response> answer) throws IOException {
        try {
            return answer.get(timeoutMillis(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException e) {
            throw new IOException(
                    e.getCause() == null ? e.toString() : e.getCause().getMessage(), e);
        } catch (TimeoutException e) {
            throw new IOException("no response within " + timeoutMillis() + " ms", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        }
    }

    /// Authenticates the session, on this connection and on later ones.
    ///
    /// @return the response; after a rejection the client has lost its session
    public Response authenticate(String scheme, byte[] auth) throws IOException {
        var request = new Request.Auth(0, scheme, auth);
        var answer = new CompletableFuture<Response>();
        awaitConnected(timeoutMillis());
        synchronized (this) {
            authAnswer = answer;
            write(AUTH_XID, request);
        }
        Response answered = await(answer);
        synchronized (this) {
            if (answered.ok()) {
                auths.add(request);
            } else {
                change(State.AUTH_FAILED);
                disconnect();
            }
        }
        return answered;
    }

    /// Closes the session. With a connection, its ephemerals are deleted when this returns.
    @Override
    public void close() {
        if (state() == State.CONNECTED) {
            try {
                await(sendLast());
            } catch (IOException _) {
                // The session expires on the server.
            }
        }
        synchronized (this) {
            if (!isOver()) {
                change(State.CLOSED);
            }
            disconnect();
        }
    }

    /// Sends closeSession. The server closes the connection after its response, which is then not a
    /// failure.
    private synchronized CompletableFuture<Response> sendLast() {
        closing = true;
        return send(new Request.CloseSession());
    }

    private synchronized int timeoutMillis() {
        return timeoutMillis;
    }

    private synchronized boolean isOver() {
        return state != State.CONNECTING && state != State.CONNECTED;
    }

    private synchronized void change(State next) {
        if (state != next) {
            state = next;
            notifyAll();
            listener.changed(next);
        }
    }

    private synchronized void disconnect() {
        Socket open = socket;
        if (open != null) {
            try {
                open.close();
            } catch (IOException _) {
                // The socket is not needed any more.
            }
        }
    }

    /// Sends a request. If that fails, the connection is closed, which the reading thread notices.
    private synchronized void write(int xid, Request request) {
        ByteBuf frame = Unpooled.buffer(128);
        ClientCodec.writeRequest(frame, xid, request);
        write(frame);
    }

    private synchronized void write(ByteBuf frame) {
        Socket open = socket;
        if (open == null) {
            return;
        }
        try {
            frame.readBytes(open.getOutputStream(), frame.readableBytes());
        } catch (IOException _) {
            disconnect();
        }
    }

    private void readLoop() {
        while (!isOver()) {
            List<InetSocketAddress> resolved = resolve(addresses);
            for (InetSocketAddress address : resolved) {
                if (!isOver()) {
                    readFrom(address, resolved.size());
                }
            }
            synchronized (this) {
                if (!isOver()) {
                    pause(RETRY_MILLIS);
                }
            }
        }
        lost(addresses.getFirst(), new IOException("the session is " + state()));
    }

    /// Returns every address of every name, since one name often stands for all servers. An unknown
    /// name stays unresolved.
    private static List<InetSocketAddress> resolve(List<InetSocketAddress> names) {
        var resolved = new ArrayList<InetSocketAddress>();
        for (InetSocketAddress name : names) {
            try {
                for (InetAddress each : InetAddress.getAllByName(name.getHostString())) {
                    resolved.add(new InetSocketAddress(each, name.getPort()));
                }
            } catch (UnknownHostException _) {
                resolved.add(name);
            }
        }
        return resolved;
    }

    private void readFrom(InetSocketAddress address, int addressCount) {
        try (Socket raw = new Socket();
                Socket connection = connect(raw, address, addressCount)) {
            var in = new DataInputStream(connection.getInputStream());
            while (!isOver()) {
                received(readFrame(in));
            }
        } catch (SaslException e) {
            loginFailed(e);
        } catch (IOException | MalformedException | IllegalArgumentException e) {
            lost(address, e);
        }
    }

    /// Gives up the session, as ZooKeeper's client does: retries could lock the account.
    private synchronized void loginFailed(SaslException e) {
        if (!isOver()) {
            loginProblem = e.getMessage();
            change(State.AUTH_FAILED);
        }
    }

    /// Returns the socket for frames: `raw` itself, or TLS on it.
    private Socket connect(Socket raw, InetSocketAddress address, int addressCount)
            throws IOException {
        ByteBuf hello = Unpooled.buffer(64);
        synchronized (this) {
            Handshake.write(
                    hello,
                    new Handshake.ConnectRequest(
                            lastZxid, timeoutMillis, session, password, options.readOnly(), true));
        }
        int patience = Math.max(1000, timeoutMillis() / addressCount);
        if (address.isUnresolved()) {
            throw new IOException("unknown host");
        }
        raw.connect(address, patience);
        raw.setTcpNoDelay(true);
        raw.setSoTimeout(patience);
        TlsDialer tls = options.tls();
        Socket connection = tls == null ? raw : tls.dial(raw, address.getHostString());
        LoginExchange login = beginLogin(address);
        hello.readBytes(connection.getOutputStream(), hello.readableBytes());
        sessionGranted(
                Handshake.readResponse(
                        readFrame(new DataInputStream(connection.getInputStream()))));
        if (login != null && !login.run(new SessionLogin(connection)) && options.requiresSasl()) {
            throw new SaslException(
                    login
                            + " failed: the server has no SASL, or has rejected it and allows"
                            + " clients without an identity");
        }
        connected(connection);
        return connection;
    }

    /// Contacts the KDC before the handshake, so that a delay or rejection there does not cost a
    /// session.
    private @Nullable LoginExchange beginLogin(InetSocketAddress address) throws IOException {
        SaslLogin sasl = options.sasl();
        if (sasl == null) {
            return null;
        }
        synchronized (this) {
            problem = "the SASL login did not finish in time: the KDC or the server does not reply";
        }
        try {
            return sasl.begin(address.getHostString());
        } catch (SaslException e) {
            if (options.requiresSasl()) {
                throw e;
            }
            listener.loginSkipped(String.valueOf(e.getMessage()));
            return null;
        }
    }

    private synchronized void sessionGranted(Handshake.ConnectResponse response)
            throws IOException {
        if (response.timeoutMillis() <= 0) {
            change(State.EXPIRED);
            throw new IOException("the session has expired");
        }
        timeoutMillis = response.timeoutMillis();
        session = response.session();
        password = response.password();
    }

    private synchronized void connected(Socket connection) throws IOException {
        socket = connection;
        // The client pings every third of the timeout, so a response must arrive within two thirds.
        connection.setSoTimeout(timeoutMillis * 2 / 3);
        for (Request.Auth auth : auths) {
            write(AUTH_XID, auth);
        }
        if (!watches.isEmpty()) {
            write(SET_WATCHES_XID, watches.request(lastZxid));
        }
        if (!isOver()) {
            change(State.CONNECTED);
        }
    }

    static ByteBuf readFrame(DataInputStream in) throws IOException {
        int length = in.readInt();
        if (length < 0 || length > MAX_FRAME_BYTES) {
            throw new IOException(
                    "a frame of " + length + " bytes: this is not a ZooKeeper server");
        }
        byte[] bytes = new byte[length];
        in.readFully(bytes);
        return Unpooled.wrappedBuffer(bytes);
    }

    private void received(ByteBuf frame) throws IOException {
        ClientCodec.ReplyHeader header = ClientCodec.readReplyHeader(frame);
        switch (header.xid()) {
            case ClientCodec.PING_XID, SET_WATCHES_XID -> {}
            case ClientCodec.EVENT_XID -> {
                ClientCodec.Event event = ClientCodec.readEvent(frame);
                synchronized (this) {
                    watches.fired(event.type(), event.path());
                }
                listener.fired(event.type(), event.path(), header.zxid());
            }
            case AUTH_XID -> authAnswered(header);
            default -> answered(header, frame);
        }
    }

    private synchronized void authAnswered(ClientCodec.ReplyHeader header) {
        CompletableFuture<Response> waiting = authAnswer;
        if (waiting != null) {
            authAnswer = null;
            waiting.complete(new Response(header.zxid(), header.err(), new Reply.Empty()));
        } else if (header.err() != Code.OK.number()) {
            // A new connection has rejected the credentials that an earlier one accepted.
            change(State.AUTH_FAILED);
        }
    }

    private synchronized void answered(ClientCodec.ReplyHeader header, ByteBuf body)
            throws IOException {
        Pending first = pending.poll();
        if (first == null || first.xid() != header.xid()) {
            throw new IOException("the reply to request " + header.xid() + " is out of order");
        }
        lastZxid = Math.max(lastZxid, header.zxid());
        Reply reply =
                header.err() == Code.OK.number()
                        ? ClientCodec.readReply(first.request(), body)
                        : new Reply.Empty();
        var answer = new Response(header.zxid(), header.err(), reply);
        watches.answered(first.request(), answer);
        first.answer().complete(answer);
    }

    private synchronized void lost(InetSocketAddress address, Exception e) {
        problem =
                "cannot reach "
                        + address.getHostString()
                        + ":"
                        + address.getPort()
                        + ": "
                        + (e.getMessage() == null ? "the connection was closed" : e.getMessage());
        socket = null;
        var failure = new IOException("connection lost: " + problem, e);
        CompletableFuture<Response> waiting = authAnswer;
        authAnswer = null;
        if (waiting != null) {
            waiting.completeExceptionally(failure);
        }
        while (!pending.isEmpty()) {
            pending.remove().answer().completeExceptionally(failure);
        }
        if (!isOver()) {
            change(closing ? State.CLOSED : State.CONNECTING);
        }
    }

    private synchronized void pingLoop() {
        while (!isOver()) {
            pause(Math.max(1, timeoutMillis / 3));
            if (state == State.CONNECTED) {
                write(ClientCodec.PING_XID, new Request.Ping());
            }
        }
    }
}
