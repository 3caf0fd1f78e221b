package dev.ensemble.server.client;

import dev.ensemble.server.auth.AuthResult;
import dev.ensemble.server.auth.AuthSchemes;
import dev.ensemble.server.auth.SaslExchange;
import dev.ensemble.server.auth.SaslScheme;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.SizeEstimates;
import dev.ensemble.server.tls.PeerTls;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.net.InetSocketAddress;
import java.security.cert.Certificate;
import java.security.cert.CertificateEncodingException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;

import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;

/// The authenticated identities of a connection, and the state of its authentication.
///
/// Owned by the connection's I/O thread.
final class ClientIdentities {
    private static final Logger LOG = LoggerFactory.getLogger(ClientIdentities.class);

    /// Clients may send any text as the name of a scheme.
    private static final int MAX_SCHEME_SHOWN = 32;

    /// Heap for the objects of one identity.
    private static final long IDENTITY_BYTES = 96;

    /// A parsed certificate takes several times its encoded length.
    private static final int PARSED_COPIES = 6;

    private final AuthSchemes schemes;
    private final InetSocketAddress remote;
    private final LongConsumer chargeHeap;
    private final Id address;
    private List<Id> identities;
    private boolean isSecure;
    private @Nullable X509Certificate certificate;
    private @Nullable SaslExchange exchange;
    private byte @Nullable [] saslAnswer;
    private String rejectionReason = "";
    private boolean hasLoggedFailure;

    /// @param chargeHeap charges the bytes for new identities before they are stored, and those for
    ///   a SASL exchange, which are released by a negative charge
    ClientIdentities(AuthSchemes schemes, InetSocketAddress remote, LongConsumer chargeHeap) {
        this.chargeHeap = chargeHeap;
        this.schemes = schemes;
        this.remote = remote;
        this.address = AuthSchemes.addressIdentity(remote.getAddress());
        this.identities = List.of(address);
    }

    List<Id> identities() {
        return identities;
    }

    /// Returns whether the connection uses TLS.
    boolean isSecure() {
        return isSecure;
    }

    /// Returns whether the client must authenticate before any other request.
    boolean mustAuthenticate() {
        return schemes.lacksEnforcedScheme(identities);
    }

    /// Called after a successful TLS handshake.
    ///
    /// @return false if the client's certificate contains no identity
    boolean tlsEstablished(SSLSession tls) {
        isSecure = true;
        certificate = PeerTls.certificate(tls);
        chargeHeap.accept(certificate == null ? 0 : PARSED_COPIES * encodedChainBytes(tls));
        List<Id> ids = certificate == null ? List.of() : schemes.certificateIdentities(certificate);
        return ids != null && add(ids);
    }

    private static long encodedChainBytes(SSLSession tls) {
        try {
            long bytes = 0;
            for (Certificate each : tls.getPeerCertificates()) {
                bytes += each.getEncoded().length;
            }
            return bytes;
        } catch (SSLPeerUnverifiedException | CertificateEncodingException e) {
            throw new IllegalStateException("the verified certificates cannot be read", e);
        }
    }

    AuthResult authenticate(Request.Auth auth) {
        AuthResult proof = schemes.authenticate(auth.scheme(), auth.auth(), address, certificate);
        if (proof instanceof AuthResult.Rejected) {
            String scheme = String.valueOf(auth.scheme());
            int shown = Math.min(scheme.length(), MAX_SCHEME_SHOWN);
            rejectionReason = " with the scheme " + scheme.substring(0, shown);
        }
        return proof instanceof AuthResult.Accepted(List<Id> ids) && !add(ids)
                ? new AuthResult.Rejected()
                : proof;
    }

    /// Handles a token of a SASL exchange.
    ///
    /// @return whether the connection stays open; [#saslAnswer] has the reply
    boolean saslStep(byte @Nullable [] token) {
        SaslScheme scheme = schemes.sasl();
        saslAnswer = null;
        if (exchange == null && scheme != null) {
            exchange = scheme.newExchange();
        }
        if (exchange == null || scheme == null || token == null) {
            return true; // With no mechanism configured, ZooKeeper replies with an empty token.
        }
        long heldBytes = exchange.heapBytes();
        SaslExchange.StepResult result = exchange.step(token);
        chargeHeap.accept(exchange.heapBytes() - heldBytes);
        switch (result) {
            case SaslExchange.StepResult.Continue(var next, List<Id> ids) -> {
                saslAnswer = next;
                return add(ids);
            }
            case SaslExchange.StepResult.Failed(String reason) -> {
                rejectionReason = ": " + reason;
                if (!scheme.allowFailedClients() || schemes.isSaslRequired()) {
                    return false;
                }
                if (!hasLoggedFailure) {
                    hasLoggedFailure = true;
                    LOG.atInfo()
                            .addKeyValue("client", remote)
                            .addKeyValue("reason", reason)
                            .log(
                                    "a client stays without a SASL identity: its authentication"
                                            + " failed");
                }
                return true;
            }
        }
    }

    /// Returns why the last authentication was rejected, to follow `authentication failed` in the
    /// log. May contain text sent by the client.
    String rejectionReason() {
        return rejectionReason;
    }

    /// Returns the token for the reply to the last SASL request; null for none.
    byte @Nullable [] saslAnswer() {
        return saslAnswer;
    }

    boolean isSaslRequired() {
        return schemes.isSaslRequired();
    }

    /// Adds identities by copying the list, so that earlier requests keep the identities that they
    /// arrived with.
    ///
    /// @return false if the connection would have too many identities
    private boolean add(List<Id> proved) {
        var all = new ArrayList<>(identities);
        proved.stream().filter(each -> !all.contains(each)).forEach(all::add);
        if (Id.exceedLimits(all)) {
            rejectionReason =
                    ": the client would have %d identities; at most %d are allowed, with %d bytes together"
                            .formatted(all.size(), Id.MAX_IDENTITIES, Id.MAX_IDENTITIES_BYTES);
            return false;
        }
        List<Id> added = all.subList(identities.size(), all.size());
        if (!added.isEmpty()) {
            chargeHeap.accept(
                    2 * SizeEstimates.of(added)
                            + IDENTITY_BYTES * added.size()
                            + Integer.BYTES * (long) all.size());
            identities = List.copyOf(all);
        }
        return true;
    }
}
