package dev.ensemble.server.auth.login;

import dev.ensemble.server.auth.kerberos.KerberosErrors;

import org.jspecify.annotations.Nullable;

import java.io.IOException;

import javax.security.sasl.SaslClient;
import javax.security.sasl.SaslException;

/// The token exchange of one login, independent of the protocol that carries it.
public final class LoginExchange {
    /// Carries tokens to a server.
    public interface Transport {
        /// Sends a token and waits for the reply.
        ///
        /// @return the server's token; null if it has none
        /// @throws SaslException if the server rejects the token
        byte @Nullable [] exchange(byte[] token) throws IOException;
    }

    /// Neither mechanism needs more than three rounds.
    private static final int MAX_ROUNDS = 5;

    private final SaslClient client;
    private final byte[] firstToken;
    private final String description;
    private final String advice;

    /// @param description who logs in, and how
    /// @param advice what to check if the server rejects the login
    LoginExchange(SaslClient client, String description, String advice) throws SaslException {
        this.client = client;
        this.firstToken =
                client.hasInitialResponse() ? client.evaluateChallenge(new byte[0]) : new byte[0];
        this.description = description;
        this.advice = advice;
    }

    /// Exchanges tokens until both sides are done.
    ///
    /// @return false if the server ended the exchange early without an error, as a server without
    ///   SASL does
    /// @throws SaslException if the login failed; the message names the cause
    public boolean run(Transport server) throws IOException {
        try {
            byte[] token = firstToken;
            for (int round = 0; round < MAX_ROUNDS; round++) {
                byte[] challenge = server.exchange(token);
                if (client.isComplete()) {
                    return true; // GSSAPI ends with a client token.
                }
                if (challenge == null) {
                    return false;
                }
                token = client.evaluateChallenge(challenge);
                if (token == null) {
                    return client.isComplete(); // DIGEST-MD5 ends with a server token.
                }
            }
            throw new SaslException("the exchange does not end");
        } catch (SaslException | RuntimeException e) {
            throw new SaslException(
                    "%s failed: %s; %s".formatted(description, KerberosErrors.describe(e), advice));
        } finally {
            client.dispose();
        }
    }

    /// Returns who logs in, and how.
    @Override
    public String toString() {
        return description;
    }
}
