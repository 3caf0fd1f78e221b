package dev.ensemble.server.tls;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.net.Socket;
import java.security.GeneralSecurityException;

import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;

/// Client-side TLS for Ensemble's own tools. Checks that the certificate names the host that was
/// dialed.
public final class TlsDialer {
    /// TLS settings from a client's configuration file.
    ///
    /// @param keyStore null: the client presents no certificate
    /// @param trustStore null: Java's default CAs are trusted
    /// @param verifyHost whether the server's certificate must name the host
    public record Settings(
            TlsSettings.@Nullable Store keyStore,
            TlsSettings.@Nullable Store trustStore,
            TlsSettings.Algorithms algorithms,
            boolean verifyHost,
            TlsSettings.Revocation revocation) {}

    private final SSLContext context;
    private final SSLParameters parameters;

    private TlsDialer(SSLContext context, SSLParameters parameters) {
        this.context = context;
        this.parameters = parameters;
    }

    /// @throws TlsFailure if a store, protocol or cipher suite cannot be used
    public static TlsDialer load(Settings settings) throws TlsFailure {
        Tls.checkNames("ssl.", settings.algorithms());
        KeyManager[] keys =
                settings.keyStore() == null
                        ? null
                        : new KeyManager[] {KeyStores.keys(settings.keyStore()).manager()};
        TrustManager[] trusted =
                settings.trustStore() == null
                        ? null
                        : new TrustManager[] {
                            KeyStores.trust(settings.trustStore(), settings.revocation())
                        };
        var parameters = new SSLParameters();
        parameters.setProtocols(settings.algorithms().protocols().toArray(String[]::new));
        if (!settings.algorithms().ciphers().isEmpty()) {
            parameters.setCipherSuites(settings.algorithms().ciphers().toArray(String[]::new));
        }
        if (settings.verifyHost()) {
            parameters.setEndpointIdentificationAlgorithm("HTTPS");
        }
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(keys, trusted, null);
            return new TlsDialer(context, parameters);
        } catch (GeneralSecurityException e) {
            throw new TlsFailure("TLS cannot be used: " + e.getMessage());
        }
    }

    /// Performs the TLS handshake on a connected socket, and waits for it to complete.
    ///
    /// @param host the name that the certificate must have, if it is to be verified
    public SSLSocket dial(Socket connected, String host) throws IOException {
        var socket =
                (SSLSocket)
                        context.getSocketFactory()
                                .createSocket(connected, host, connected.getPort(), true);
        socket.setSSLParameters(parameters);
        socket.startHandshake();
        return socket;
    }
}
