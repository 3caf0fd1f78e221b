package dev.ensemble.server.mirror;

import dev.ensemble.server.files.FileProblem;
import dev.ensemble.server.tls.CertificateNames;
import dev.ensemble.server.tls.PeerTls;
import dev.ensemble.server.tls.Tls;
import dev.ensemble.server.tls.TlsSettings;

import org.jspecify.annotations.Nullable;

import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;

/// TLS between a mirror and ZooKeeper's servers (`sslQuorum`), and what its errors mean.
///
/// @param tls key and certificates of the mirror; null: plaintext
record MirrorTls(@Nullable Tls tls) {
    private static final Path RESOLVER = Path.of("/etc/resolv.conf");

    /// Loads changed certificates. Called by the mirror's thread only.
    void reloadIfChanged() {
        if (tls != null) {
            tls.reloadIfChanged();
        }
    }

    /// Returns the connection, encrypted if TLS is configured.
    ///
    /// @throws IOException if the handshake fails, or the certificate is for another host
    Socket secure(Socket connected, MirrorSource source) throws IOException {
        if (tls == null) {
            return connected;
        }
        SSLSocket socket = tls.dialing(connected);
        X509Certificate shown = PeerTls.certificate(socket.getSession());
        if (!tls.settings().verifyServer() || shown == null) {
            return socket;
        }
        CertificateNames names = CertificateNames.of(shown);
        if (fullNames(source.host(), resolverConfiguration()).stream().noneMatch(names::hasHost)) {
            throw new IOException(
                    "its certificate is for %s and not for %s: correct it, or turn off hostname verification (ssl.quorum.hostnameVerification)"
                            .formatted(names, source.host()));
        }
        return socket;
    }

    /// Returns a host name, and its expansions with the resolver's search domains. A certificate
    /// often has the full name of a pod, `zk-0.zk.shop.svc.cluster.local`, and the configuration a
    /// short one.
    ///
    /// @param resolver text of `/etc/resolv.conf`
    static List<String> fullNames(String host, String resolver) {
        var names = new ArrayList<>(List.of(host));
        resolver.lines()
                .map(line -> line.strip().split("\\s+"))
                .filter(words -> words[0].equals("search") || words[0].equals("domain"))
                .reduce((_, last) -> last)
                .ifPresent(words -> {
                    for (int i = 1; i < words.length; i++) {
                        names.add(host + "." + words[i]);
                    }
                });
        return names;
    }

    private static String resolverConfiguration() {
        try {
            return Files.readString(RESOLVER);
        } catch (IOException _) {
            return ""; // Some operating systems have no such file.
        }
    }

    /// Explains to the user why a connection has failed.
    ///
    /// @param answered whether the leader has sent anything
    String explain(IOException failure, boolean answered) {
        String reason = FileProblem.describe(failure);
        if (answered) {
            return reason;
        }
        if (tls == null) {
            // A server that accepts only TLS closes other connections without a reply.
            return isEnd(failure)
                    ? reason
                            + ". If it has sslQuorum=true, the mirror needs a certificate (--tls,"
                            + " or spec.from.tls of an EnsembleMigration)"
                    : reason;
        }
        TlsSettings settings = tls.settings();
        if (hasCause(failure, CertificateException.class)) {
            return "its certificate is not accepted: %s. Its CA must be in %s"
                    .formatted(reason, Objects.requireNonNull(settings.trustStore()));
        }
        boolean isAboutCertificate =
                reason.contains("certificate") || reason.contains("unknown_ca");
        // With TLS 1.3 a server checks the certificate after the handshake. Its alert is lost if it
        // closes the connection at once.
        if (failure instanceof SSLException ? isAboutCertificate : isEnd(failure)) {
            return "%s the certificate of this mirror, which is for %s (%s): %s. ZooKeeper's ssl.quorum.trustStore must have its CA, and it must name this host%s. The log of that server has the reason"
                    .formatted(
                            failure instanceof SSLException ? "rejects" : "probably rejects",
                            CertificateNames.of(tls.certificate()),
                            settings.keyStore(),
                            reason,
                            ownName());
        }
        return failure instanceof SSLException
                ? "TLS is not possible, or that server does not use it: " + reason
                : reason;
    }

    static boolean isEnd(IOException failure) {
        return failure instanceof EOFException || failure.getClass() == SocketException.class;
    }

    private static boolean hasCause(Throwable failure, Class<? extends Throwable> type) {
        for (Throwable each = failure; each != null; each = each.getCause()) {
            if (type.isInstance(each)) {
                return true;
            }
        }
        return false;
    }

    private static String ownName() {
        try {
            return ", " + InetAddress.getLocalHost().getCanonicalHostName();
        } catch (UnknownHostException _) {
            return "";
        }
    }
}
