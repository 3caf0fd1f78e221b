package dev.ensemble.server.tls;

import java.io.Serial;

/// Keys, certificates or TLS settings cannot be used. The message is one line with the
/// configuration key, its value and the problem. It never contains a password.
public final class TlsFailure extends Exception {
    @Serial private static final long serialVersionUID = 1;

    TlsFailure(String message) {
        super(message);
    }

    static TlsFailure of(String key, Object value, String wrong) {
        return new TlsFailure(key + "=" + value + " cannot be used: " + wrong);
    }
}
