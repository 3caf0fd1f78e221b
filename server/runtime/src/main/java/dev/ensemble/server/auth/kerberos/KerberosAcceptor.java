package dev.ensemble.server.auth.kerberos;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.util.Objects;
import java.util.concurrent.CompletionException;

import javax.crypto.Cipher;
import javax.security.auth.Subject;
import javax.security.auth.callback.Callback;
import javax.security.sasl.AuthorizeCallback;
import javax.security.sasl.Sasl;
import javax.security.sasl.SaslException;
import javax.security.sasl.SaslServer;

/// Accepts clients' Kerberos tickets through the SASL mechanism GSSAPI (RFC 4752).
///
/// An exchange runs on the connection's I/O thread, so it must not block. The keys are in memory,
/// the JDK is given no host name to resolve, and accepting a ticket never needs the KDC. One other
/// thread calls [#reloadKeys].
public final class KerberosAcceptor {
    private static final Logger LOG = LoggerFactory.getLogger(KerberosAcceptor.class);

    /// Twice the largest token of Active Directory, whose tickets list the user's groups.
    private static final int MAX_TOKEN_BYTES = 128 << 10;

    private final NameRules names;
    private final PrincipalName principal;
    private final String defaultRealm;
    private final ReplayCache replays = new ReplayCache(ReplayCache.CAPACITY);
    private volatile ServiceKeys keys;
    private @Nullable String reloadProblem;

    /// Reads `krb5.conf` and the keytab.
    ///
    /// @throws IOException if no client could authenticate; the message names the cause
    public KerberosAcceptor(KerberosSettings settings) throws IOException {
        settings.krb5().install();
        ReplayCache.replaceJdkCache();
        this.names = settings.names();
        this.defaultRealm = settings.krb5().defaultRealm();
        if (defaultRealm.isEmpty()) {
            checkWithoutDefaultRealm(settings);
        }
        PrincipalName given = settings.principal();
        this.principal =
                new PrincipalName(
                        given.name(),
                        given.host(),
                        Objects.requireNonNullElse(given.realm(), defaultRealm));
        this.keys = ServiceKeys.read(settings.keytab(), principal);
        loadClasses();
        logKeys();
    }

    private static void checkWithoutDefaultRealm(KerberosSettings settings) throws IOException {
        String missing = settings.krb5().file() + " is missing or has no default_realm";
        if (settings.principal().realm() == null) {
            throw new IOException(
                    "the principal " + settings.principal() + " has no realm, and " + missing);
        }
        if (settings.requiresDefaultRealm()) {
            throw new IOException("requireKerberosConfig is true, but " + missing);
        }
        if (settings.names().needsDefaultRealm()) {
            LOG.warn(
                    "{}, so the rule DEFAULT never applies, and identities keep host and realm",
                    missing);
        }
    }

    /// Loads the JDK's providers now, which would otherwise stall an I/O thread at the first login.
    private void loadClasses() throws IOException {
        try {
            newServer(keys.subjectFor("")).dispose();
            var _ = Cipher.getInstance("AES/CTS/NoPadding");
        } catch (GeneralSecurityException | SaslException e) {
            throw new IOException("cannot set up Kerberos: " + KerberosErrors.describe(e), e);
        }
    }

    /// Reads the keytab again. If it cannot be used, the previous keys stay in effect.
    public void reloadKeys() {
        try {
            ServiceKeys current = ServiceKeys.read(keys.keytab(), principal);
            if (!current.equals(keys) || reloadProblem != null) {
                keys = current;
                reloadProblem = null;
                logKeys();
            }
        } catch (IOException e) {
            if (!Objects.equals(e.getMessage(), reloadProblem)) {
                reloadProblem = e.getMessage();
                LOG.warn("keeping the previous Kerberos keys: {}", reloadProblem);
            }
        }
    }

    private void logKeys() {
        LOG.atInfo()
                .addKeyValue("principal", keys.principals())
                .addKeyValue("keyVersions", keys.versions())
                .addKeyValue("keytab", keys.keytab())
                .log("loaded Kerberos keys");
        if (!keys.hasStrongKey()) {
            LOG.warn(
                    "the keytab {} has no AES key, and Java rejects other types unless krb5.conf"
                            + " has allow_weak_crypto = true",
                    keys.keytab());
        }
    }

    public Exchange newExchange() {
        return new Exchange();
    }

    /// The token exchange of one login. Owned by one thread.
    public final class Exchange {
        private @Nullable SaslServer server;

        private Exchange() {}

        /// Returns the reply to a token. The last reply is null, which the Java client waits for.
        ///
        /// @throws SaslException with a message that names the cause
        public byte @Nullable [] step(byte[] token) throws SaslException {
            if (token.length > MAX_TOKEN_BYTES) {
                throw new SaslException(
                        "a Kerberos token of %d bytes exceeds the limit of %d"
                                .formatted(token.length, MAX_TOKEN_BYTES));
            }
            if (server == null) {
                return acceptTicket(token);
            }
            try {
                return server.evaluateResponse(token);
            } catch (SaslException | RuntimeException e) {
                throw new SaslException(KerberosErrors.describe(e), e);
            }
        }

        private byte @Nullable [] acceptTicket(byte[] token) throws SaslException {
            ServiceTicket ticket = ServiceTicket.parse(token);
            if (ticket == null) {
                throw new SaslException(
                        token.length == 0
                                ? "the client uses DIGEST-MD5, but this server expects Kerberos"
                                : "the client's first token is not a Kerberos ticket");
            }
            ServiceKeys current = keys;
            SaslServer created = newServer(current.subjectFor(ticket.service()));
            byte[] reply;
            try {
                reply = created.evaluateResponse(token);
            } catch (SaslException | RuntimeException e) {
                // The JDK's parser throws unchecked exceptions for some malformed tokens.
                String mismatch = current.mismatch(ticket);
                throw new SaslException(
                        mismatch == null ? KerberosErrors.describe(e) : mismatch, e);
            }
            if (!replays.add(ticket.authenticator())) {
                throw new SaslException("the client's token is a replay of an earlier one");
            }
            server = created;
            return reply;
        }

        /// Returns the client's identity, or null before the last token.
        ///
        /// @throws SaslException if its principal cannot be mapped to an identity
        public @Nullable String identity() throws SaslException {
            if (server == null || !server.isComplete()) {
                return null;
            }
            try {
                return names.identity(server.getAuthorizationID(), defaultRealm);
            } catch (IllegalArgumentException e) {
                throw new SaslException(e.getMessage(), e);
            }
        }
    }

    private SaslServer newServer(Subject credentials) throws SaslException {
        try {
            // Without a host name the JDK uses the subject's only principal and does no DNS lookup.
            SaslServer server =
                    Subject.callAs(
                            credentials,
                            () ->
                                    Sasl.createSaslServer(
                                            "GSSAPI",
                                            principal.name(),
                                            null,
                                            null,
                                            KerberosAcceptor::authorize));
            if (server == null) {
                throw new SaslException("this Java runtime lacks the module jdk.security.jgss");
            }
            return server;
        } catch (CompletionException e) {
            throw new SaslException(KerberosErrors.describe(e), e);
        }
    }

    /// A client always acts as its authenticated principal, whatever name it asks for.
    private static void authorize(Callback[] callbacks) {
        for (Callback callback : callbacks) {
            if (callback instanceof AuthorizeCallback asked) {
                asked.setAuthorized(true);
                asked.setAuthorizedID(asked.getAuthenticationID());
            }
        }
    }
}
