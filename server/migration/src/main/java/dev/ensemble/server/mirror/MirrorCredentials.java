package dev.ensemble.server.mirror;

import dev.ensemble.server.auth.login.SaslLogin;
import dev.ensemble.server.config.Config;
import dev.ensemble.server.process.ExitCode;
import dev.ensemble.server.process.StartFailure;
import dev.ensemble.server.tls.Tls;
import dev.ensemble.server.tls.TlsFailure;
import dev.ensemble.server.tls.TlsSettings;

import org.jspecify.annotations.Nullable;

import java.io.IOException;

/// How a mirror authenticates to the ZooKeeper servers.
///
/// @param tls null for plaintext
/// @param sasl null if the servers do not use SASL among each other
public record MirrorCredentials(@Nullable TlsSettings tls, @Nullable SaslLogin sasl) {
    /// Returns the credentials that a ZooKeeper server with this configuration would use.
    public static MirrorCredentials of(Config config) {
        return new MirrorCredentials(MirrorNode.tls(config), config.auth().mirrorLogin());
    }

    /// Loads the keys.
    ///
    /// @param silenceMillis how long a leader may send nothing
    ZooKeeperSockets load(int silenceMillis) throws StartFailure {
        try {
            if (sasl != null) {
                sasl.prepare();
            }
            return new ZooKeeperSockets(
                    new MirrorTls(tls == null ? null : Tls.load(tls)), sasl, silenceMillis);
        } catch (TlsFailure | IOException e) {
            throw new StartFailure(ExitCode.INVALID_INVOCATION, "" + e.getMessage(), e);
        }
    }
}
