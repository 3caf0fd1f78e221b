package dev.ensemble.server.tls;

import org.jspecify.annotations.Nullable;

import java.nio.file.Path;
import java.util.List;

/// One group of TLS settings: `ssl.*` for clients, `ssl.quorum.*` for members and the admin port.
///
/// @param prefix prefix of the configuration keys, for error messages
/// @param trustStore null: certificates of the other end are not checked
/// @param verifyServer whether the certificate of a member that this one dials must name that
///   member
/// @param verifyClient whether the certificate of a member that dials this one must name that
///   member
/// @param reload whether changed files are loaded while the server runs
public record TlsSettings(
        String prefix,
        Store keyStore,
        @Nullable Store trustStore,
        Algorithms algorithms,
        ClientAuth clientAuth,
        Revocation revocation,
        boolean verifyServer,
        boolean verifyClient,
        Handshakes handshakes,
        boolean reload) {

    /// The location of a key store or trust store.
    ///
    /// @param key prefix of its configuration keys, `ssl.keyStore.` for example
    /// @param type `JKS`, `PEM` or `PKCS12`
    /// @param password null for none
    /// @param passwordPath file with the password; takes precedence over `password`
    public record Store(
            String key,
            Path location,
            String type,
            @Nullable String password,
            @Nullable Path passwordPath) {
        @Override
        public String toString() {
            return key + "location=" + location;
        }
    }

    /// @param protocols enabled protocols, `TLSv1.3` for example
    /// @param ciphers enabled cipher suites; empty: Java's defaults
    public record Algorithms(List<String> protocols, List<String> ciphers) {
        public Algorithms {
            protocols = List.copyOf(protocols);
            ciphers = List.copyOf(ciphers);
        }
    }

    /// @param crl whether to check revocation lists
    /// @param ocsp whether to ask the issuer's OCSP responder
    public record Revocation(boolean crl, boolean ocsp) {
        public static final Revocation NONE = new Revocation(false, false);
    }

    /// @param detectionMillis on a port for TLS and plaintext: how long a new connection may stay
    ///   silent
    /// @param limit maximum number of handshakes at the same time, further connections are closed;
    ///   0: no limit
    public record Handshakes(int detectionMillis, int limit) {}

    public TlsSettings withClientAuth(ClientAuth other) {
        return new TlsSettings(
                prefix,
                keyStore,
                trustStore,
                algorithms,
                other,
                revocation,
                verifyServer,
                verifyClient,
                handshakes,
                reload);
    }
}
