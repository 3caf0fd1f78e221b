package dev.ensemble.server.auth.login;

import java.io.IOException;

import javax.security.sasl.SaslException;

/// Credentials with which this process authenticates to servers.
public sealed interface SaslLogin permits PasswordLogin, KerberosLogin {
    /// Checks what can be checked without the network.
    ///
    /// @throws IOException if no login can succeed; the message names the cause
    void prepare() throws IOException;

    /// Begins the exchange for one connection. May wait for the KDC, interruptibly.
    ///
    /// @param host the server's name, as it is configured
    /// @throws SaslException with a message that names the cause
    LoginExchange begin(String host) throws IOException;
}
