package dev.ensemble.server.tls;

import io.netty.channel.ChannelPipeline;
import io.netty.handler.ssl.SslHandler;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.net.Socket;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;

import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSocket;

/// TLS between members: when to use it, and which member a certificate belongs to.
///
/// A certificate from the same CA is not enough, since clients may have one too. It must name the
/// member that the other end claims to be: the host that the configuration has for that member, or
/// `ensemble://ENSEMBLE/MYID`.
///
/// @param tls keys and certificates; null for plaintext only
/// @param dials whether connections that this member opens use TLS
/// @param acceptsPlain whether the port for members also accepts plaintext
public record PeerTls(@Nullable Tls tls, boolean dials, boolean acceptsPlain) {
    public static final PeerTls NONE = new PeerTls(null, false, true);

    /// The member that the other end claims to be.
    ///
    /// @param ensemble id of the ensemble; empty if it is not known yet
    /// @param ownHosts hosts of that member in the configuration and the file; empty if neither has
    ///   it
    /// @param hosts hosts of all members in the configuration
    public record ExpectedPeer(
            int myid, String ensemble, List<String> ownHosts, Collection<String> hosts) {}

    /// Adds the TLS handlers to an incoming connection.
    ///
    /// @return false if the connection must be closed, since too many handshakes are in progress
    public boolean accept(ChannelPipeline pipeline) {
        if (tls == null) {
            return true;
        }
        if (acceptsPlain) {
            pipeline.addFirst(new TlsDetector(tls));
            return true;
        }
        SslHandler handler = tls.accepting(pipeline.channel());
        if (handler != null) {
            pipeline.addFirst(handler);
        }
        return handler != null;
    }

    /// Adds the TLS handler to an outgoing connection.
    public void dial(ChannelPipeline pipeline) {
        if (tls != null && dials) {
            pipeline.addFirst(tls.dialing(pipeline.channel()));
        }
    }

    /// Performs the TLS handshake on a connected socket and checks the certificate of the other
    /// end.
    ///
    /// @throws IOException if the handshake fails, or the certificate belongs to another member
    public Socket dial(Socket connected, ExpectedPeer claim) throws IOException {
        if (tls == null || !dials) {
            return connected;
        }
        SSLSocket socket = tls.dialing(connected);
        String rejection = rejection(socket.getSession(), claim, true);
        if (rejection != null) {
            throw new IOException(rejection);
        }
        return socket;
    }

    /// Checks that a certificate belongs to the member that the other end claims to be.
    ///
    /// @param session null for plaintext
    /// @param dialed whether this member opened the connection
    /// @return the reason to reject the connection; null to accept it
    public @Nullable String rejection(
            @Nullable SSLSession session, ExpectedPeer claim, boolean dialed) {
        if (tls == null || session == null) {
            return null;
        }
        TlsSettings settings = tls.settings();
        if (!(dialed ? settings.verifyServer() : settings.verifyClient())) {
            return null;
        }
        X509Certificate certificate = certificate(session);
        if (certificate == null) {
            return settings.clientAuth() == ClientAuth.NEED
                    ? "member " + claim.myid() + " presents no certificate"
                    : null;
        }
        CertificateNames names = CertificateNames.of(certificate);
        String uri = "ensemble://" + claim.ensemble() + "/" + claim.myid();
        if (!claim.ensemble().isEmpty() && names.hasUri(uri)) {
            return null;
        }
        if (claim.ownHosts().isEmpty()) {
            // A joining member is not in the configuration yet. Accept a certificate that names any
            // configured member, for the case that all members share one.
            return claim.hosts().stream().anyMatch(names::hasHost)
                    ? null
                    : String.format(
                            "the certificate of member %d, which is not in the configuration, is"
                                + " for %s and neither for %s nor for a member: add its server.N"
                                + " line to the file of this member",
                            claim.myid(), names, uri);
        }
        return claim.ownHosts().stream().anyMatch(names::hasHost)
                ? null
                : String.format(
                        "the certificate of member %d is for %s and neither for its host %s nor"
                                + " for %s",
                        claim.myid(), names, String.join(" or ", claim.ownHosts()), uri);
    }

    /// Returns the verified certificate of the other end; null if it presented none.
    public static @Nullable X509Certificate certificate(SSLSession session) {
        try {
            Certificate[] chain = session.getPeerCertificates();
            return chain.length > 0 && chain[0] instanceof X509Certificate own ? own : null;
        } catch (SSLPeerUnverifiedException _) {
            return null;
        }
    }
}
