package dev.ensemble.server.testkit;

import org.jspecify.annotations.Nullable;

import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/// A connection to a client port that sends exactly the bytes it is given, and receives frames. It
/// has no thread and no buffer, so that a benchmark can open very many.
public class RawConnection implements AutoCloseable {
    private static final int WORD_MILLIS = 60_000;

    private final Socket socket;
    private final DataInputStream in;

    /// Connects to a port of the loopback address.
    public RawConnection(int port, int timeoutMillis) throws IOException {
        this(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), timeoutMillis);
    }

    /// @param timeoutMillis for connecting and for each read; 0 for none
    public RawConnection(InetSocketAddress server, int timeoutMillis) throws IOException {
        this(new Socket(), server, timeoutMillis);
    }

    /// @param socket not connected yet; it may be bound or use TLS
    public RawConnection(Socket socket, InetSocketAddress server, int timeoutMillis)
            throws IOException {
        this.socket = socket;
        socket.setTcpNoDelay(true);
        socket.setSoTimeout(timeoutMillis);
        socket.connect(server, timeoutMillis);
        in = new DataInputStream(socket.getInputStream());
    }

    /// Returns the response of a server on this machine to a four-letter word.
    public static String fourLetterWord(int port, String word) throws IOException {
        return fourLetterWord(port, word, WORD_MILLIS);
    }

    public static String fourLetterWord(int port, String word, int timeoutMillis)
            throws IOException {
        try (var connection = new RawConnection(port, timeoutMillis)) {
            connection.send(word.getBytes(StandardCharsets.US_ASCII));
            return connection.rest();
        }
    }

    /// Returns the frame of a connect request.
    ///
    /// @param session 0 for a new session
    /// @param readOnlyByte whether to send the last field, which old clients omit
    public static byte[] handshake(
            long seenZxid, int timeoutMillis, long session, byte[] password, boolean readOnlyByte) {
        var body = ByteBuffer.allocate(28 + password.length + (readOnlyByte ? 1 : 0));
        body.putInt(0).putLong(seenZxid).putInt(timeoutMillis).putLong(session);
        return framed(body.putInt(password.length).put(password).array());
    }

    public static byte[] framed(byte[] body) {
        return ByteBuffer.allocate(4 + body.length).putInt(body.length).put(body).array();
    }

    public final Socket socket() {
        return socket;
    }

    public final void send(byte[] bytes) throws IOException {
        socket.getOutputStream().write(bytes);
    }

    /// Sends all frames in one write.
    public final void sendAll(byte[]... frames) throws IOException {
        var all = new ByteArrayOutputStream();
        for (byte[] frame : frames) {
            all.writeBytes(frame);
        }
        send(all.toByteArray());
    }

    /// Returns the next frame without its length.
    public final byte[] receiveFrame() throws IOException {
        return readFrame(in);
    }

    /// Like [#receiveFrame], for a caller that buffers the input.
    public static byte[] readFrame(DataInputStream in) throws IOException {
        // The reply to a four-letter word is text, which would parse as a length of a gigabyte.
        int length = in.readInt();
        byte[] body = in.readNBytes(length);
        if (body.length < length) {
            throw new EOFException("closed after " + body.length + " of " + length + " bytes");
        }
        return body;
    }

    /// Returns the next frame without its length; null if the server has closed the connection.
    public final @Nullable ByteBuffer receiveUnlessClosed() throws IOException {
        try {
            return ByteBuffer.wrap(receiveFrame());
        } catch (EOFException | SocketException _) {
            return null;
        }
    }

    /// Returns the next frame, read in pieces.
    ///
    /// @param between runs before each piece
    public final byte[] receiveSlowly(int pieceBytes, Runnable between) throws IOException {
        byte[] body = new byte[in.readInt()];
        for (int at = 0; at < body.length; at += pieceBytes) {
            between.run();
            in.readFully(body, at, Math.min(pieceBytes, body.length - at));
        }
        return body;
    }

    /// Returns whether the server has sent anything that was not read yet.
    public final boolean hasInput() throws IOException {
        return in.available() > 0;
    }

    /// Shuts down the output and keeps reading.
    public final void shutdownOutput() throws IOException {
        socket.shutdownOutput();
    }

    /// Returns whether the server closes the connection without sending another byte.
    public final boolean isClosedByServer() throws IOException {
        try {
            return in.read() < 0;
        } catch (SocketException _) {
            return true;
        }
    }

    /// Returns everything that the server sends before it closes the connection.
    public final String rest() throws IOException {
        return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    }

    @Override
    public final void close() throws IOException {
        socket.close();
    }
}
