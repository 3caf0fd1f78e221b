package dev.ensemble.server.tool.common;

import com.fasterxml.jackson.jr.ob.JSON;

import dev.ensemble.server.admin.AdminToken;
import dev.ensemble.server.config.AdminAccess;
import dev.ensemble.server.config.Endpoint;
import dev.ensemble.server.config.InvalidConfig;
import dev.ensemble.server.files.FileProblem;
import dev.ensemble.server.http.Json;
import dev.ensemble.server.tls.TlsDialer;
import dev.ensemble.server.tls.TlsFailure;

import io.netty.util.NetUtil;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import javax.net.ssl.SSLException;

/// The response of a member's admin port. The request is written directly to a socket: Java's HTTP
/// client insists on the host name in the certificate, which does not match when connecting to
/// localhost.
///
/// @param status HTTP status
/// @param body everything after the headers, until the connection is closed
/// @param length of the body; -1 if the headers do not state it
/// @param socket the connection, closed with this response
public record AdminResponse(int status, InputStream body, int length, Socket socket)
        implements Closeable {
    private static final int MAX_HEADER_BYTES = 16 << 10;
    private static final Pattern CONTENT_LENGTH =
            Pattern.compile("(?i)\r\ncontent-length: *([0-9]{1,9})\r\n");
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);

    /// How long a member may send nothing before the request fails.
    public static final Duration READ_TIMEOUT = Duration.ofSeconds(60);

    /// Sends a request to the member on this host.
    ///
    /// @param config configuration file of that member
    /// @param silence read timeout
    /// @throws InvalidConfig if the member's file configures no usable admin port
    public static AdminResponse fromLocalMember(
            Path config, String method, String path, Duration silence)
            throws InvalidConfig, TlsFailure, IOException {
        return fromLocalMember(config, method, path, "", silence);
    }

    /// Sends a request with a body to the member on this host.
    public static AdminResponse fromLocalMember(
            Path config, String method, String path, String body, Duration silence)
            throws InvalidConfig, TlsFailure, IOException {
        AdminAccess access = AdminAccess.of(config, JvmOptions.ofZooKeeper());
        String secret = token(access.tokenFile());
        TlsDialer dialer = access.tls() == null ? null : TlsDialer.load(access.tls());
        Endpoint endpoint = access.endpoint();
        Socket plain;
        try {
            plain = connect(endpoint.host(), endpoint.port(), silence);
        } catch (IOException e) {
            throw new IOException(
                    "no connection to "
                            + endpoint
                            + ", the admin port in "
                            + config
                            + " ("
                            + FileProblem.describe(e)
                            + "): is the member running?",
                    e);
        }
        try {
            return send(
                    dialer == null ? plain : dialer.dial(plain, "localhost"),
                    method,
                    path,
                    "Bearer " + secret,
                    body);
        } catch (SSLException e) {
            plain.close();
            boolean isUntrusted = String.valueOf(e.getMessage()).contains("PKIX path");
            throw new IOException(
                    "no TLS connection to "
                            + endpoint
                            + ": "
                            + (isUntrusted
                                    ? "ssl.quorum.trustStore.location in "
                                            + config
                                            + " lacks the CA of the member's certificate"
                                    : FileProblem.describe(e)),
                    e);
        } catch (IOException e) {
            plain.close();
            throw e;
        }
    }

    private static String token(Path file) throws IOException {
        try {
            return AdminToken.read(file);
        } catch (NoSuchFileException e) {
            throw new IOException(
                    "the token file "
                            + FileProblem.describe(e)
                            + ": the member writes it at its start. Is it running with this"
                            + " configuration?",
                    e);
        }
    }

    /// Returns a connection to a member on another host.
    public static Socket connect(String host, int port) throws IOException {
        return connect(host, port, READ_TIMEOUT);
    }

    public static Socket connect(String host, int port, Duration silence) throws IOException {
        var address = new InetSocketAddress(host, port);
        if (address.isUnresolved()) {
            throw new IOException("there is no address for the host " + host);
        }
        var socket = new Socket();
        try {
            socket.connect(address, (int) CONNECT_TIMEOUT.toMillis());
            socket.setSoTimeout((int) silence.toMillis());
            return socket;
        } catch (IOException e) {
            socket.close();
            throw e;
        }
    }

    /// Sends a request. The socket is closed with the response, or if this fails.
    public static AdminResponse send(Socket socket, String method, String path, String token)
            throws IOException {
        return send(socket, method, path, "Bearer " + token, "");
    }

    /// @param authorization value of that header
    static AdminResponse send(
            Socket socket, String method, String path, String authorization, String body)
            throws IOException {
        try {
            String request =
                    method
                            + " "
                            + path
                            + " HTTP/1.1\r\nHost: "
                            + NetUtil.toSocketAddressString(
                                    (InetSocketAddress) socket.getRemoteSocketAddress())
                            + "\r\nAuthorization: "
                            + authorization
                            + "\r\nContent-Length: "
                            + body.getBytes(StandardCharsets.UTF_8).length
                            + "\r\nConnection: close\r\n\r\n"
                            + body;
            socket.getOutputStream().write(request.getBytes(StandardCharsets.UTF_8));
            socket.getOutputStream().flush();
            var in = new BufferedInputStream(socket.getInputStream(), 64 << 10);
            String head = head(in);
            if (!head.matches("(?s)HTTP/1\\.[01] \\d{3} .*")) {
                throw new IOException("the response is not HTTP: " + head);
            }
            Matcher length = CONTENT_LENGTH.matcher(head);
            return new AdminResponse(
                    Integer.parseInt(head.substring(9, 12)),
                    in,
                    length.find() ? Integer.parseInt(length.group(1)) : -1,
                    socket);
        } catch (IOException | RuntimeException e) {
            socket.close();
            throw e;
        }
    }

    private static String head(InputStream in) throws IOException {
        var head = new ByteArrayOutputStream();
        int last = 0;
        while (head.size() < MAX_HEADER_BYTES) {
            int next = in.read();
            if (next < 0) {
                throw new IOException("the member closed the connection");
            }
            head.write(next);
            last = last << 8 | next;
            if (last == 0x0d0a0d0a) {
                return head.toString(StandardCharsets.US_ASCII);
            }
        }
        throw new IOException("the response headers exceed " + MAX_HEADER_BYTES + " bytes");
    }

    /// Returns the body as text, for short bodies.
    public String text() throws IOException {
        return text(MAX_HEADER_BYTES);
    }

    public <T> T parse(Class<T> type) throws IOException {
        return Json.parse(type, text(Integer.MAX_VALUE));
    }

    /// Returns the beginning of the body as text. It does not wait for the connection to close,
    /// which a port forward may report late.
    String text(int maxBytes) throws IOException {
        int wanted = length < 0 ? maxBytes : Math.min(length, maxBytes);
        byte[] bytes = body.readNBytes(wanted);
        if (length >= 0 && bytes.length < wanted) {
            throw new IOException("the member closed the connection during its reply");
        }
        return new String(bytes, StandardCharsets.UTF_8).strip();
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }

    /// Returns the field `reason` of a JSON body, or a plain body as it is.
    public static String reason(String body) throws IOException {
        return body.startsWith("{") ? "" + JSON.std.mapFrom(body).get("reason") : body;
    }
}
