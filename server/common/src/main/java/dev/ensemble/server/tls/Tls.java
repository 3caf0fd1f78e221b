package dev.ensemble.server.tls;

import io.netty.channel.Channel;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslProvider;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.cert.CertificateEncodingException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;

/// Keys and certificates for one group of settings (`ssl.*` or `ssl.quorum.*`), ready for
/// handshakes. Reloads changed files.
///
/// Thread-safe. New connections use the most recently loaded certificates; existing connections are
/// not affected by a reload. Handshake computations and revocation checks run on dedicated threads,
/// so they do not block I/O threads.
public final class Tls {
    private record Loaded(
            JdkSslContext server,
            JdkSslContext client,
            X509Certificate own,
            List<X509Certificate> trusted,
            String files) {}

    private static final Logger LOG = LoggerFactory.getLogger(Tls.class);

    /// How long closing a connection waits until the TLS close notification is sent.
    private static final long CLOSE_NOTIFY_MILLIS = 500;

    private static final Executor HANDSHAKES =
            task -> Thread.ofVirtual().name("tls-handshake").start(task);

    private final TlsSettings settings;
    private final AtomicInteger handshakes = new AtomicInteger();
    private final AtomicLong rejectedHandshakes = new AtomicLong();
    private volatile Loaded loaded;
    private volatile @Nullable String reloadError;

    /// Fingerprint of the files at the last check. Used only by the thread that calls
    /// [#reloadIfChanged].
    private String lastChecked;

    private Tls(TlsSettings settings, Loaded loaded) {
        this.settings = settings;
        this.loaded = loaded;
        this.lastChecked = loaded.files();
    }

    /// Loads the key store and the trust store.
    ///
    /// @throws TlsFailure if they cannot be used
    public static Tls load(TlsSettings settings) throws TlsFailure {
        String files = fingerprint(settings);
        Loaded loaded = read(settings, files);
        logCertificate(settings, loaded, "certificate loaded");
        return new Tls(settings, loaded);
    }

    public TlsSettings settings() {
        return settings;
    }

    /// Returns this end's current certificate.
    public X509Certificate certificate() {
        return loaded.own();
    }

    /// Returns the CAs that this end currently trusts.
    public List<X509Certificate> trusted() {
        return loaded.trusted();
    }

    /// Returns the SHA-256 fingerprint of a certificate in hexadecimal.
    public static String fingerprint(X509Certificate certificate) {
        try {
            return HexFormat.of()
                    .formatHex(
                            MessageDigest.getInstance("SHA-256").digest(certificate.getEncoded()));
        } catch (NoSuchAlgorithmException | CertificateEncodingException e) {
            throw new IllegalStateException("a certificate in use can be encoded", e);
        }
    }

    /// Returns why the changed files could not be loaded; null if the current files are in use.
    public @Nullable String reloadError() {
        return reloadError;
    }

    /// Returns the number of handshakes in progress.
    public int handshakes() {
        return handshakes.get();
    }

    /// Returns the number of connections that were closed since too many handshakes were in
    /// progress.
    public long rejectedHandshakes() {
        return rejectedHandshakes.get();
    }

    /// Returns the TLS handler for an incoming connection; null if too many handshakes are in
    /// progress.
    ///
    /// @param channel its handshake counts as in progress until it completes or the channel is
    ///   closed
    public @Nullable SslHandler accepting(Channel channel) {
        int now = handshakes.incrementAndGet();
        if (settings.handshakes().limit() > 0 && now > settings.handshakes().limit()) {
            handshakes.decrementAndGet();
            rejectedHandshakes.incrementAndGet();
            return null;
        }
        return countedHandler(channel, loaded.server());
    }

    /// Returns the TLS handler of an outgoing connection.
    public SslHandler dialing(Channel channel) {
        handshakes.incrementAndGet();
        return countedHandler(channel, loaded.client());
    }

    private SslHandler countedHandler(Channel channel, JdkSslContext context) {
        var counts = new AtomicBoolean(true);
        Runnable over =
                () -> {
                    if (counts.getAndSet(false)) {
                        handshakes.decrementAndGet();
                    }
                };
        // A handler that is never added to a pipeline never completes its handshake, so closing the
        // connection also stops counting it.
        channel.closeFuture().addListener(_ -> over.run());
        SslHandler handler = new MeteredSslHandler(context.newEngine(channel.alloc()), HANDSHAKES);
        handler.setCloseNotifyFlushTimeoutMillis(CLOSE_NOTIFY_MILLIS);
        var _ = handler.handshakeFuture().addListener(_ -> over.run());
        return handler;
    }

    /// Performs the TLS handshake on a connected outgoing socket, and waits for it to complete.
    public SSLSocket dialing(Socket connected) throws IOException {
        JdkSslContext context = loaded.client();
        var socket =
                (SSLSocket)
                        context.context()
                                .getSocketFactory()
                                .createSocket(
                                        connected,
                                        connected.getInetAddress().getHostAddress(),
                                        connected.getPort(),
                                        true);
        socket.setEnabledProtocols(settings.algorithms().protocols().toArray(String[]::new));
        socket.setEnabledCipherSuites(context.cipherSuites().toArray(String[]::new));
        socket.startHandshake();
        return socket;
    }

    /// Returns the server side of a blocking connection. The handshake happens at the first read.
    public SSLSocket accepting(Socket connected) throws IOException {
        JdkSslContext context = loaded.server();
        var socket =
                (SSLSocket)
                        context.context().getSocketFactory().createSocket(connected, null, true);
        socket.setEnabledProtocols(settings.algorithms().protocols().toArray(String[]::new));
        socket.setEnabledCipherSuites(context.cipherSuites().toArray(String[]::new));
        socket.setNeedClientAuth(settings.clientAuth() == ClientAuth.NEED);
        return socket;
    }

    // Reloading.

    /// Loads the files again if their content has changed and the settings allow it. Must always be
    /// called by the same thread.
    public void reloadIfChanged() {
        if (!settings.reload()) {
            return;
        }
        String files = fingerprint(settings);
        if (!files.equals(lastChecked)) {
            lastChecked = files;
            reload(files);
        }
    }

    /// Loads changed files. If that fails, the previous certificates stay in use: files that are
    /// being replaced may briefly not match each other.
    private void reload(String files) {
        if (files.equals(loaded.files())) {
            reloadError = null; // The files have their previous content again.
            return;
        }
        try {
            Loaded next = read(settings, files);
            loaded = next;
            reloadError = null;
            logCertificate(settings, next, "certificate reloaded");
        } catch (TlsFailure e) {
            reloadError = e.getMessage();
            LOG.atWarn()
                    .addKeyValue("reason", e.getMessage())
                    .log("cannot load the changed certificates, the previous ones stay in use");
        }
    }

    private static void logCertificate(TlsSettings settings, Loaded loaded, String what) {
        LOG.atInfo()
                .addKeyValue("keys", settings.keyStore())
                .addKeyValue("subject", loaded.own().getSubjectX500Principal().getName())
                .addKeyValue("until", loaded.own().getNotAfter().toInstant())
                .log(what);
    }

    /// Returns a digest of the files' content. Modification times are unreliable: copying may
    /// preserve them, and a Kubernetes Secret is a symlink to a directory that is replaced.
    private static String fingerprint(TlsSettings settings) {
        List<Path> files = new ArrayList<>(KeyStores.files(settings.keyStore()));
        if (settings.trustStore() != null) {
            files.addAll(KeyStores.files(settings.trustStore()));
        }
        try {
            MessageDigest digest = MessageDigest.getInstance("SHA-256");
            for (Path file : files) {
                digest.update(file.toString().getBytes(StandardCharsets.UTF_8));
                try {
                    digest.update(Files.readAllBytes(file));
                } catch (IOException _) {
                    digest.update((byte) 0); // Loading the file will report the error.
                }
            }
            return HexFormat.of().formatHex(digest.digest());
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java has SHA-256", e);
        }
    }

    // Loading.

    private static Loaded read(TlsSettings settings, String files) throws TlsFailure {
        KeyStores.Keys keys = KeyStores.keys(settings.keyStore());
        TlsSettings.Store trusted = settings.trustStore();
        TrustManager trust =
                trusted == null ? null : KeyStores.trust(trusted, settings.revocation());
        SslContextBuilder server = SslContextBuilder.forServer(keys.manager());
        SslContextBuilder client = SslContextBuilder.forClient().keyManager(keys.manager());
        if (trust != null) {
            server.trustManager(trust);
            client.trustManager(trust);
        }
        server.clientAuth(
                trust == null
                        ? io.netty.handler.ssl.ClientAuth.NONE
                        : switch (settings.clientAuth()) {
                            case NEED -> io.netty.handler.ssl.ClientAuth.REQUIRE;
                            case WANT -> io.netty.handler.ssl.ClientAuth.OPTIONAL;
                            case NONE -> io.netty.handler.ssl.ClientAuth.NONE;
                        });
        // [PeerTls] checks the names later, once the other end has identified itself.
        client.endpointIdentificationAlgorithm(null);
        return new Loaded(
                build(server, settings),
                build(client, settings),
                keys.certificate(),
                trust instanceof X509TrustManager x509
                        ? List.of(x509.getAcceptedIssuers())
                        : List.of(),
                files);
    }

    private static JdkSslContext build(SslContextBuilder builder, TlsSettings settings)
            throws TlsFailure {
        checkNames(settings.prefix(), settings.algorithms());
        builder.sslProvider(SslProvider.JDK).protocols(settings.algorithms().protocols());
        if (!settings.algorithms().ciphers().isEmpty()) {
            builder.ciphers(settings.algorithms().ciphers());
        }
        try {
            SslContext context = builder.build();
            return (JdkSslContext) context;
        } catch (SSLException | IllegalArgumentException e) {
            throw TlsFailure.of(settings.prefix() + "*", settings.keyStore(), "" + e.getMessage());
        }
    }

    static void checkNames(String prefix, TlsSettings.Algorithms wanted) throws TlsFailure {
        try {
            var supported = SSLContext.getDefault().getSupportedSSLParameters();
            check(
                    prefix + "enabledProtocols",
                    wanted.protocols(),
                    List.of(supported.getProtocols()));
            check(
                    prefix + "ciphersuites",
                    wanted.ciphers(),
                    Arrays.asList(supported.getCipherSuites()));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java has TLS", e);
        }
    }

    private static void check(String key, List<String> wanted, List<String> known)
            throws TlsFailure {
        for (String each : wanted) {
            if (!known.contains(each)) {
                throw TlsFailure.of(
                        key,
                        String.join(",", wanted),
                        each
                                + " is unknown; this Java knows "
                                + String.join(" ", known)
                                        .toUpperCase(Locale.ROOT)
                                        .replace("TLSV", "TLSv"));
            }
        }
    }
}
