package dev.ensemble.server.auth;

import dev.ensemble.server.auth.kerberos.KerberosAcceptor;
import dev.ensemble.server.model.Id;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Objects;

import javax.security.auth.callback.Callback;
import javax.security.auth.callback.NameCallback;
import javax.security.auth.callback.PasswordCallback;
import javax.security.sasl.AuthorizeCallback;
import javax.security.sasl.RealmCallback;
import javax.security.sasl.Sasl;
import javax.security.sasl.SaslException;
import javax.security.sasl.SaslServer;

/// SASL exchange of one connection, with the scheme's mechanism: Kerberos or DIGEST-MD5.
///
/// Owned by the connection's I/O thread. The mechanism's state exists only from the first token to
/// the last, so idle connections do not pay for it.
public final class SaslExchange {
    public sealed interface StepResult {
        /// @param token token for the client; null for none
        /// @param ids the authenticated identities after the last token; empty before that
        record Continue(byte @Nullable [] token, List<Id> ids) implements StepResult {}

        record Failed(String reason) implements StepResult {}
    }

    // These names are fixed in ZooKeeper's clients and servers, independent of host names.
    private static final String MECHANISM = "DIGEST-MD5";
    private static final String PROTOCOL = "zookeeper";
    private static final String SERVER = "zk-sasl-md5";

    /// The first byte of a client's first GSSAPI token.
    private static final byte GSSAPI_TOKEN = 0x60;

    /// Heap used by the JDK's objects for an unfinished exchange, excluding the parsed token.
    private static final int STATE_BYTES = 4 << 10;

    private final SaslScheme scheme;
    private @Nullable SaslServer digest;
    private KerberosAcceptor.@Nullable Exchange kerberos;
    private long heapBytes;

    SaslExchange(SaslScheme scheme) {
        this.scheme = scheme;
    }

    /// Handles a token from the client.
    ///
    /// ZooKeeper allows one exchange per connection. Further ones are harmless, so they are allowed
    /// here.
    public StepResult step(byte[] token) {
        if (heapBytes == 0) {
            // The JDK keeps the ticket in encoded, decrypted and parsed form.
            heapBytes = STATE_BYTES + 4L * token.length;
        }
        try {
            KerberosAcceptor acceptor = scheme.kerberos();
            return acceptor == null ? digestStep(token) : kerberosStep(acceptor, token);
        } catch (SaslException e) {
            reset();
            return new StepResult.Failed("" + e.getMessage());
        }
    }

    /// Returns an estimate of the heap that an unfinished exchange holds; 0 between exchanges.
    public long heapBytes() {
        return heapBytes;
    }

    private StepResult kerberosStep(KerberosAcceptor acceptor, byte[] token) throws SaslException {
        if (kerberos == null) {
            kerberos = acceptor.newExchange();
        }
        byte[] answer = kerberos.step(token);
        return result(answer, kerberos.identity());
    }

    private StepResult digestStep(byte[] token) throws SaslException {
        if (digest == null) {
            if (token.length > 0 && token[0] == GSSAPI_TOKEN) {
                throw new SaslException(
                        "the client uses Kerberos, but this server expects " + MECHANISM);
            }
            digest =
                    Sasl.createSaslServer(MECHANISM, PROTOCOL, SERVER, null, this::answerCallbacks);
        }
        if (digest == null) {
            throw new SaslException("this Java has no " + MECHANISM);
        }
        byte[] answer = digest.evaluateResponse(token);
        return result(answer, digest.isComplete() ? digest.getAuthorizationID() : null);
    }

    /// @param identity null before the last token
    private StepResult result(byte @Nullable [] answer, @Nullable String identity) {
        if (identity == null) {
            return new StepResult.Continue(answer, List.of());
        }
        reset();
        return new StepResult.Continue(answer, scheme.ids(identity));
    }

    private void reset() {
        digest = null;
        kerberos = null;
        heapBytes = 0;
    }

    private void answerCallbacks(Callback[] callbacks) {
        String password = null;
        for (Callback callback : callbacks) {
            switch (callback) {
                case NameCallback name -> {
                    password = Objects.requireNonNull(scheme.users()).get(name.getDefaultName());
                    name.setName(name.getDefaultName());
                }
                case PasswordCallback asked -> {
                    if (password != null) {
                        asked.setPassword(password.toCharArray());
                    }
                }
                case RealmCallback realm -> realm.setText(realm.getDefaultText());
                case AuthorizeCallback asked -> {
                    // Every user acts under its own name, as in ZooKeeper.
                    asked.setAuthorized(true);
                    asked.setAuthorizedID(asked.getAuthenticationID());
                }
                default -> {}
            }
        }
    }
}
