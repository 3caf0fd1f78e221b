package dev.ensemble.server.differential;

import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;

/// A connection to a server on which the caller sends and receives raw frames.
public final class Connection implements AutoCloseable {
    private static final int TIMEOUT_MILLIS = 300_000;

    private final Socket socket;
    private final DataInputStream in;

    public Connection(int port) throws IOException {
        socket = new Socket(InetAddress.getLoopbackAddress(), port);
        socket.setTcpNoDelay(true);
        socket.setSoTimeout(TIMEOUT_MILLIS);
        in = new DataInputStream(socket.getInputStream());
    }

    /// Returns the frame of a connect request.
    ///
    /// @param password null for none
    public static byte[] handshake(
            long seen, int timeoutMillis, long session, byte[] password, boolean readOnlyByte) {
        RequestBytes request =
                new RequestBytes()
                        .number(0)
                        .number(seen)
                        .number(timeoutMillis)
                        .number(session)
                        .buffer(password);
        if (readOnlyByte) {
            request.flag(false);
        }
        return framed(request.done());
    }

    public static byte[] framed(byte[] body) {
        return ByteBuffer.allocate(4 + body.length).putInt(body.length).put(body).array();
    }

    public void send(byte[]... frames) throws IOException {
        var all = new ByteArrayOutputStream();
        for (byte[] frame : frames) {
            all.writeBytes(frame);
        }
        socket.getOutputStream().write(all.toByteArray());
    }

    /// Returns the next frame without its length; null if the server has closed the connection.
    ///
    /// @throws SilentException if nothing arrives in time
    public ByteBuffer receive() {
        try {
            // The reply to a four-letter word is text, which would parse as a length of a gigabyte.
            int length = in.readInt();
            byte[] body = in.readNBytes(length);
            return body.length == length ? ByteBuffer.wrap(body) : null;
        } catch (SocketTimeoutException e) {
            throw new SilentException(e);
        } catch (IOException _) {
            return null;
        }
    }

    /// Closes the sending side, and reads until the server closes the connection.
    public void finish() throws IOException {
        socket.shutdownOutput();
        ByteBuffer last = receive();
        while (last != null) {
            last = receive();
        }
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }

    /// The server neither replies nor closes the connection.
    public static final class SilentException extends RuntimeException {
        private static final long serialVersionUID = 1;

        SilentException(Throwable cause) {
            super("no answer in " + TIMEOUT_MILLIS + " ms", cause);
        }
    }
}
