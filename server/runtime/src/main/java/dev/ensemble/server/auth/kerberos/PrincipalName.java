package dev.ensemble.server.auth.kerberos;

import org.jspecify.annotations.Nullable;

import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// A Kerberos principal in one of the two forms that ZooKeeper supports: `name@REALM` and
/// `name/host@REALM`. In a configuration the realm may be omitted.
public record PrincipalName(String name, @Nullable String host, @Nullable String realm) {
    /// Placeholder for a server's host name in a principal.
    private static final String HOST_PLACEHOLDER = "_HOST";

    private static final Pattern FORM = Pattern.compile("([^/@]+)(?:/([^/@]+))?(?:@([^/@]+))?");

    /// Returns null if the text has another form.
    public static @Nullable PrincipalName parse(String text) {
        Matcher parts = FORM.matcher(text);
        return parts.matches()
                ? new PrincipalName(parts.group(1), parts.group(2), parts.group(3))
                : null;
    }

    /// Returns whether the host is `_HOST`.
    public boolean needsHost() {
        return HOST_PLACEHOLDER.equals(host);
    }

    /// Replaces `_HOST` with a host name in lower case.
    public PrincipalName onHost(String hostName) {
        return needsHost()
                ? new PrincipalName(name, hostName.toLowerCase(Locale.ROOT), realm)
                : this;
    }

    @Override
    public String toString() {
        return name + (host == null ? "" : "/" + host) + (realm == null ? "" : "@" + realm);
    }
}
