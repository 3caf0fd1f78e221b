package dev.ensemble.server.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;

import dev.ensemble.server.auth.AuthSchemes;
import dev.ensemble.server.auth.DigestScheme;
import dev.ensemble.server.auth.X509Scheme;
import dev.ensemble.server.client.budget.TlsCharges;
import dev.ensemble.server.memory.MemoryShare;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.testkit.Await;
import dev.ensemble.server.tls.ClientAuth;
import dev.ensemble.server.tls.TestCa;
import dev.ensemble.server.tls.Tls;
import dev.ensemble.server.tls.TlsSettings;
import dev.ensemble.server.wire.Handshake;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;

import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Watcher.Event.KeeperState;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.client.ZKClientConfig;
import org.apache.zookeeper.data.ACL;
import org.apache.zookeeper.data.ClientInfo;
import org.apache.zookeeper.data.Id;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;

/// TLS for clients, with ZooKeeper's Java client and with raw sockets that misbehave.
@Timeout(600)
final class ClientTlsTest {
    private static final InetSocketAddress ANY_PORT =
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    private static final String[] HERE = {"ip:127.0.0.1", "dns:localhost"};

    /// The memory that two I/O threads may have reserved and not used.
    private static final long SPARE_BYTES = 128 << 10;

    private static final String ALICE = "CN=alice,O=tests";

    @TempDir private Path directory = Path.of("");

    private final List<AutoCloseable> open = new ArrayList<>();
    private TestCa ca;
    private TestClientServer served;
    private final LinkedBlockingQueue<String> log = new LinkedBlockingQueue<>();

    @BeforeEach
    void start() throws Exception {
        ca = new TestCa("authority");
        ca.pem(directory.resolve("trusted.pem"));
        ca.issue("CN=server", HERE).pem(directory.resolve("server.pem"));
        ca.issue(ALICE, "uri:zk://alice").store(directory.resolve("alice.p12"), "PKCS12", "pw");
        ca.trustStore(directory.resolve("trusted.jks"), "JKS", "trusted");
        served = served(new X509Scheme(null, null));
        listenToLog();
    }

    private TestClientServer served(X509Scheme x509) throws IOException {
        return served(x509, TestClientServer.SETTINGS);
    }

    private TestClientServer served(X509Scheme x509, ClientSettings settings) throws IOException {
        var schemes =
                new AuthSchemes(false, new DigestScheme("SHA1", null), x509, null, null, Set.of());
        var all = new TestClientServer(settings, true, schemes);
        open.add(all);
        return all;
    }

    private void listenToLog() {
        var logger = (Logger) LoggerFactory.getLogger(CloseLog.class);
        var appender =
                new AppenderBase<ILoggingEvent>() {
                    @Override
                    protected void append(ILoggingEvent event) {
                        log.add(event.getFormattedMessage() + " " + event.getKeyValuePairs());
                    }
                };
        appender.setContext(logger.getLoggerContext());
        appender.start();
        logger.addAppender(appender);
        logger.setLevel(Level.INFO);
        open.add(() -> logger.detachAppender(appender));
    }

    @AfterEach
    void closeAll() throws Exception {
        for (AutoCloseable each : open.reversed()) {
            each.close();
        }
    }

    private TlsSettings settings(ClientAuth clientAuth) {
        return new TlsSettings(
                "ssl.",
                store("ssl.keyStore.", "server.pem", "PEM", null),
                store("ssl.trustStore.", "trusted.pem", "PEM", null),
                new TlsSettings.Algorithms(List.of("TLSv1.3", "TLSv1.2"), List.of()),
                clientAuth,
                TlsSettings.Revocation.NONE,
                true,
                false,
                new TlsSettings.Handshakes(5000, 0),
                true);
    }

    private TlsSettings.Store store(
            String key, String file, String type, @Nullable String password) {
        return new TlsSettings.Store(key, directory.resolve(file), type, password, null);
    }

    private int listen(TlsSettings settings, boolean plainToo) throws Exception {
        return listen(Tls.load(settings), plainToo);
    }

    private int listen(Tls tls, boolean plainToo) throws Exception {
        return served.server.bind(ANY_PORT, tls, plainToo).getPort();
    }

    private ZKClientConfig secure(boolean withKey) {
        var config = new ZKClientConfig();
        config.setProperty(
                ZKClientConfig.ZOOKEEPER_CLIENT_CNXN_SOCKET,
                "org.apache.zookeeper.ClientCnxnSocketNetty");
        config.setProperty(ZKClientConfig.SECURE_CLIENT, "true");
        config.setProperty(
                "zookeeper.ssl.trustStore.location", directory.resolve("trusted.jks").toString());
        config.setProperty("zookeeper.ssl.trustStore.password", "trusted");
        if (withKey) {
            config.setProperty(
                    "zookeeper.ssl.keyStore.location", directory.resolve("alice.p12").toString());
            config.setProperty("zookeeper.ssl.keyStore.password", "pw");
        }
        return config;
    }

    private ZooKeeper client(int port, ZKClientConfig config) throws Exception {
        var connected = new CountDownLatch(1);
        var zk =
                new ZooKeeper(
                        "127.0.0.1:" + port,
                        20_000,
                        event -> {
                            if (event.getState() == KeeperState.SyncConnected) {
                                connected.countDown();
                            }
                        },
                        config);
        open.add(zk);
        assertTrue(connected.await(300, TimeUnit.SECONDS), "the client does not connect");
        return zk;
    }

    /// Returns a TLS connection, with the certificate of `alice.p12` or without one.
    private SSLSocket socket(int port, boolean withKey) throws Exception {
        KeyStore keys = KeyStore.getInstance("PKCS12");
        try (InputStream in = Files.newInputStream(directory.resolve("alice.p12"))) {
            keys.load(in, "pw".toCharArray());
        }
        var keyManagers = KeyManagerFactory.getInstance("SunX509");
        keyManagers.init(keys, "pw".toCharArray());
        KeyStore trusted = KeyStore.getInstance("JKS");
        try (InputStream in = Files.newInputStream(directory.resolve("trusted.jks"))) {
            trusted.load(in, "trusted".toCharArray());
        }
        var trustManagers = TrustManagerFactory.getInstance("PKIX");
        trustManagers.init(trusted);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(
                withKey ? keyManagers.getKeyManagers() : null,
                trustManagers.getTrustManagers(),
                null);
        var socket = (SSLSocket) context.getSocketFactory().createSocket("127.0.0.1", port);
        socket.setSoTimeout(60_000);
        open.add(socket);
        return socket;
    }

    private static String ask(Socket socket, String word) throws IOException {
        socket.getOutputStream().write(word.getBytes(StandardCharsets.US_ASCII));
        return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }

    private String logged(String part) throws InterruptedException {
        while (true) {
            String line = log.poll(300, TimeUnit.SECONDS);
            assertNotNull(line, "nothing is logged of " + part);
            if (line.contains(part)) {
                return line;
            }
        }
    }

    @Test
    void theStockClientHasTheIdentityOfItsCertificate() throws Exception {
        ZooKeeper zk = client(listen(settings(ClientAuth.NEED), false), secure(true));
        var x509 = zk.whoAmI().stream().filter(each -> each.getAuthScheme().equals("x509"));
        assertEquals(List.of(ALICE), x509.map(ClientInfo::getUser).toList());
        // The client calls `contains(null)`, which throws on an immutable list.
        List<ACL> own = Arrays.asList(new ACL(ZooDefs.Perms.ALL, new Id("x509", ALICE)));
        byte[] large = new byte[500_000];
        zk.create("/own", large, own, CreateMode.PERSISTENT);
        assertEquals(large.length, zk.getData("/own", false, null).length);
        ZooKeeper plain = client(served.address.getPort(), new ZKClientConfig());
        assertThrows(
                KeeperException.NoAuthException.class, () -> plain.getData("/own", false, null));
        zk.create("/auth", large, ZooDefs.Ids.CREATOR_ALL_ACL, CreateMode.PERSISTENT);
        assertEquals(own.getFirst().getId(), zk.getACL("/auth", null).getFirst().getId());
    }

    @Test
    void theSuperUserMayDoAnything() throws Exception {
        served = served(new X509Scheme(ALICE, null));
        ZooKeeper zk = client(listen(settings(ClientAuth.NEED), false), secure(true));
        List<ACL> nobody = Arrays.asList(new ACL(0, ZooDefs.Ids.ANYONE_ID_UNSAFE));
        zk.create("/a", new byte[0], nobody, CreateMode.PERSISTENT);
        zk.setData("/a", new byte[1], -1);
    }

    @Test
    void plaintextAndTlsShareAPort() throws Exception {
        int port = listen(settings(ClientAuth.NEED), true);
        ZooKeeper secure = client(port, secure(true));
        ZooKeeper plain = client(port, new ZKClientConfig());
        secure.create("/a", new byte[0], ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
        plain.sync("/a", (_, _, _) -> {}, null);
        assertNotNull(plain.exists("/a", false));
        try (var socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            assertEquals("imok", ask(socket, "ruok"));
        }
        assertEquals("imok", ask(socket(port, true), "ruok"));
    }

    @Test
    void aStrangersCertificateIsRejectedAndTheReasonLogged() throws Exception {
        int port = listen(settings(ClientAuth.NEED), false);
        // The CA has the same name. Otherwise the client would not send the certificate.
        new TestCa("authority").issue(ALICE).store(directory.resolve("alice.p12"), "PKCS12", "pw");
        SSLSocket outsider = socket(port, true);
        assertThrows(IOException.class, () -> fail(outsider));
        String line = logged("the TLS handshake failed");
        assertTrue(line.contains("PKIX path"), line);
    }

    private static void fail(SSLSocket socket) throws IOException {
        String answer = ask(socket, "ruok");
        if (answer.isEmpty()) {
            throw new IOException("closed without an answer");
        }
    }

    @Test
    void aMissingCertificateIsRejectedOnlyIfOneIsNeeded() throws Exception {
        SSLSocket rejected = socket(listen(settings(ClientAuth.NEED), false), false);
        assertThrows(IOException.class, () -> fail(rejected));
        assertTrue(logged("handshake failed").toLowerCase(Locale.ROOT).contains("empty"));
        SSLSocket wanted = socket(listen(settings(ClientAuth.WANT), false), false);
        assertEquals("imok", ask(wanted, "ruok"));
        SSLSocket unasked = socket(listen(settings(ClientAuth.NONE), false), false);
        assertEquals("imok", ask(unasked, "ruok"));
    }

    @Test
    void plaintextOnATlsPortIsClosed() throws Exception {
        int port = listen(settings(ClientAuth.NEED), false);
        try (var raw = new Socket(InetAddress.getLoopbackAddress(), port)) {
            raw.setSoTimeout(60_000);
            raw.getOutputStream().write("ruok\n\n".getBytes(StandardCharsets.US_ASCII));
            // At most a TLS alert, and no reply.
            byte[] told = raw.getInputStream().readAllBytes();
            assertTrue(told.length <= 7, () -> new String(told, StandardCharsets.UTF_8));
        }
        logged("the other side sent plaintext to a TLS port");
    }

    @Test
    void failedHandshakesOfOneAddressShareALine() throws Exception {
        int port = listen(settings(ClientAuth.NEED), false);
        for (int i = 0; i < 5; i++) {
            try (var raw = new Socket(InetAddress.getLoopbackAddress(), port)) {
                raw.setSoTimeout(60_000);
                raw.getOutputStream().write("ruok\n\n".getBytes(StandardCharsets.US_ASCII));
                raw.getInputStream().readAllBytes();
            }
        }
        logged("the TLS handshake failed: ");
        assertTrue(log.isEmpty(), log::toString);
    }

    @Test
    void changedCertificatesAreUsedWithoutARestart() throws Exception {
        Tls tls = Tls.load(settings(ClientAuth.NEED));
        int port = listen(tls, false);
        ZooKeeper connected = client(port, secure(true));
        BigInteger first = serial(port);
        ca.issue("CN=server", HERE).pem(directory.resolve("next.pem"));
        Files.writeString(directory.resolve("server.pem"), "-----BEGIN CERTIFICATE-----\nhalf");
        tls.reloadIfChanged();
        assertNotNull(tls.reloadError());
        assertEquals(first, serial(port), "the earlier certificate stays in use");
        Files.copy(
                directory.resolve("next.pem"),
                directory.resolve("server.pem"),
                StandardCopyOption.REPLACE_EXISTING);
        tls.reloadIfChanged();
        assertNull(tls.reloadError());
        assertNotEquals(first, serial(port));
        assertNotNull(connected.exists("/", false), "a connection outlives the reload");
    }

    private BigInteger serial(int port) throws Exception {
        try (SSLSocket socket = socket(port, true)) {
            socket.startHandshake();
            return ((X509Certificate) socket.getSession().getPeerCertificates()[0])
                    .getSerialNumber();
        }
    }

    @Test
    void aRevokedCertificateIsRejected() throws Exception {
        TestCa.Issued revoked = ca.issue(ALICE);
        ca.pemWithout(directory.resolve("trusted.pem"), List.of(revoked.certificate()));
        TlsSettings from = settings(ClientAuth.NEED);
        int port =
                listen(
                        new TlsSettings(
                                from.prefix(),
                                from.keyStore(),
                                from.trustStore(),
                                from.algorithms(),
                                from.clientAuth(),
                                new TlsSettings.Revocation(true, false),
                                true,
                                false,
                                new TlsSettings.Handshakes(5000, 0),
                                false),
                        false);
        assertEquals("imok", ask(socket(port, true), "ruok"));
        revoked.store(directory.resolve("alice.p12"), "PKCS12", "pw");
        SSLSocket socket = socket(port, true);
        assertThrows(IOException.class, () -> fail(socket));
        assertTrue(logged("handshake failed").contains("revoked"));
    }

    @Test
    void handshakesThatDoNotEndAreLimited() throws Exception {
        Tls tls = Tls.load(withHandshakes(1));
        int port = listen(tls, false);
        try (var silent = new Socket(InetAddress.getLoopbackAddress(), port)) {
            Await.until(() -> tls.handshakes() != 0);
            try (var second = new Socket(InetAddress.getLoopbackAddress(), port)) {
                second.setSoTimeout(60_000);
                assertEquals(-1, second.getInputStream().read());
            }
            assertEquals(1, tls.rejectedHandshakes());
            assertTrue(silent.isConnected());
            client(served.address.getPort(), new ZKClientConfig());
        }
        Await.until(() -> tls.handshakes() == 0);
        SSLSocket socket = socket(port, true);
        assertEquals("imok", ask(socket, "ruok"));
        assertEquals("TLSv1.2", socket.getSession().getProtocol());
        SSLSocket newer = socket(port, true);
        newer.setEnabledProtocols(new String[] {"TLSv1.3"});
        assertThrows(SSLException.class, newer::startHandshake);
    }

    @Test
    void connectionsThatAreRejectedLeaveNoHandshakeBehind() throws Exception {
        served = served(new X509Scheme(null, null), TestClientServer.withMaxPerAddress(1));
        Tls tls = Tls.load(withHandshakes(2));
        int port = listen(tls, false);
        try (SSLSocket first = socket(port, true)) {
            first.startHandshake();
            for (int i = 0; i < 5; i++) {
                try (var rejected = new Socket(InetAddress.getLoopbackAddress(), port)) {
                    rejected.setSoTimeout(60_000);
                    assertEquals(-1, rejected.getInputStream().read());
                }
            }
            assertEquals(0, tls.handshakes());
            assertEquals(0, tls.rejectedHandshakes());
        }
        Await.until(() -> served.server.stats().connections() == 0);
        assertEquals("imok", ask(socket(port, true), "ruok"));
    }

    /// Load balancers probe a port like this: they connect and disconnect before the TLS handshake.
    @Test
    void connectionsThatAreClosedLeaveNoHandshakeBehind() throws Exception {
        Tls tls = Tls.load(withHandshakes(2));
        int port = listen(tls, false);
        for (int i = 0; i < 20; i++) {
            try (var probe = new Socket(InetAddress.getLoopbackAddress(), port)) {
                probe.setSoLinger(true, 0);
            }
        }
        Await.until(() -> tls.handshakes() == 0);
        assertEquals("imok", ask(socket(port, true), "ruok"));
    }

    /// Closing a connection with unread input resets it, and replies in flight are lost.
    @Test
    void aDrainLosesNoReplyWhileTheClientKeepsSending() throws Exception {
        int port = listen(settings(ClientAuth.NEED), false);
        SSLSocket socket = socket(port, true);
        // Most of the reply stays buffered in the server. A TCP window below one segment would take
        // seconds.
        socket.setReceiveBufferSize(128 << 10);
        OutputStream out = socket.getOutputStream();
        out.write(connect());
        var in = new DataInputStream(socket.getInputStream());
        in.readFully(new byte[in.readInt()]);
        byte[] data = new byte[900_000];
        var create = new Request.Create(Request.CreateOp.CREATE, "/x", data, Acl.OPEN, 0, 0);
        out.write(RawClient.frame(1, create));
        in.readFully(new byte[in.readInt()]);
        served.member.holdInputs();
        out.write(RawClient.frames(new Request.SetData("/x", data, -1)));
        served.member.awaitHeld(1);
        out.write(RawClient.frame(2, new Request.GetData("/x", false)));
        Await.until(() -> served.server.stats().outstanding() >= 2);
        var drained = served.server.drain(20_000);
        var pings = new ByteArrayOutputStream();
        for (int i = 0; i < 10_000; i++) {
            pings.write(RawClient.frame(-2, new Request.Ping()));
        }
        served.member.releaseInputs();
        out.write(pings.toByteArray());
        drained.join();
        in.readFully(new byte[in.readInt()]);
        byte[] answer = new byte[in.readInt()];
        in.readFully(answer);
        assertTrue(answer.length > data.length);
    }

    /// The replies are several times the size of the socket buffers.
    @Test
    void aSlowReaderHoldsOnlyAWindowOfEncryptedOutput() throws Exception {
        SSLSocket socket = socket(listen(settings(ClientAuth.NEED), false), true);
        socket.setReceiveBufferSize(128 << 10);
        OutputStream out = socket.getOutputStream();
        out.write(connect());
        var in = new DataInputStream(socket.getInputStream());
        in.readFully(new byte[in.readInt()]);
        served.member.apply(new Txn.Create("/x", new byte[16_000_000], Acl.OPEN, 0));
        out.write(RawClient.frame(1, new Request.GetData("/x", false)));
        int length = in.readInt();
        for (int left = length; left > 0; left -= 1_000_000) {
            long buffers = served.allocator.usedBytes();
            assertTrue(buffers < 4_000_000, () -> buffers + " bytes of buffers");
            in.readFully(new byte[Math.min(left, 1_000_000)]);
        }
        assertTrue(length > 16_000_000);
    }

    @Test
    void connectionIsChargedForItsHandshakeFromTheStartAndThenForWhatItHolds() throws Exception {
        served = new TestClientServer(EmbeddedClientServer.budget(4 << 20, 4 << 20));
        open.add(served);
        int port = listen(settings(ClientAuth.NONE), true);
        MemoryShare kept = served.server.budget().pool().connections();
        MemoryShare direct = served.server.budget().clientsDirect();
        int count = 20;
        List<Socket> sockets = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            sockets.add(
                    i % 2 == 0
                            ? socket(port, true)
                            : new Socket(InetAddress.getLoopbackAddress(), port));
            open.add(sockets.getLast());
        }
        Await.until(() -> kept.usedBytes() >= (long) count * TlsCharges.HANDSHAKE_BYTES);

        for (Socket each : sockets) {
            each.getOutputStream().write(connect());
            assertTrue(each.getInputStream().read() >= 0);
        }
        Await.until(() ->
                kept.usedBytes() < (long) count * TlsCharges.HANDSHAKE_BYTES / 4 + SPARE_BYTES);

        // Records of 16 kB whose last bytes never arrive.
        byte[] record = ByteBuffer.allocate(16_000).put(new byte[] {22, 3, 3, 64, 0}).array();
        long before = direct.usedBytes();
        for (int i = 0; i < count; i++) {
            var stalled = new Socket(InetAddress.getLoopbackAddress(), port);
            open.add(stalled);
            stalled.getOutputStream().write(record);
        }
        Await.until(
                () -> direct.usedBytes() - before >= (long) count * record.length - SPARE_BYTES);
    }

    private static byte[] connect() {
        ByteBuf out = Unpooled.buffer();
        Handshake.write(out, new Handshake.ConnectRequest(0, 20_000, 0, new byte[16], false, true));
        return ByteBufUtil.getBytes(out);
    }

    /// @param limit limit of concurrent TLS handshakes
    private TlsSettings withHandshakes(int limit) {
        TlsSettings from = settings(ClientAuth.NEED);
        return new TlsSettings(
                from.prefix(),
                from.keyStore(),
                from.trustStore(),
                new TlsSettings.Algorithms(List.of("TLSv1.2"), List.of()),
                from.clientAuth(),
                TlsSettings.Revocation.NONE,
                true,
                false,
                new TlsSettings.Handshakes(5000, limit),
                false);
    }
}
