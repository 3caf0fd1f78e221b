package dev.ensemble.server.shell;

import dev.ensemble.server.auth.kerberos.Krb5Settings;
import dev.ensemble.server.auth.login.SaslLogin;
import dev.ensemble.server.config.InvalidConfig;
import dev.ensemble.server.config.LoginConfig;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Option;

import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/// The options with which `ensemble cli` logs in through SASL.
final class SaslOptions {
    private static final Pattern PROPERTY = Pattern.compile("(?:^|\\s)-D([^=\\s]+)=(\\S*)");

    @Option(
            names = "--kerberos",
            description = "Log in by Kerberos with the ticket that kinit has obtained.")
    private boolean usesTicketCache;

    @Option(
            names = "--jaas",
            paramLabel = "FILE",
            description =
                    "Log in by SASL as the section Client of this JAAS file says: Kerberos"
                            + " (Krb5LoginModule) or DIGEST-MD5 (DigestLoginModule). Default:"
                            + " java.security.auth.login.config in the client configuration,"
                            + " CLIENT_JVMFLAGS or JVMFLAGS.")
    private @Nullable Path jaas;

    @Option(
            names = "--server-principal",
            paramLabel = "PRINCIPAL",
            description =
                    "Kerberos principal of the servers. Default: zookeeper/_HOST, where _HOST is"
                            + " the canonical name of the server.")
    private @Nullable String serverPrincipal;

    /// Returns whether the command line itself asks for a login.
    boolean isExplicit() {
        return usesTicketCache || jaas != null;
    }

    /// Returns null if nothing configures a login.
    ///
    /// @param configuration the file of `-client-configuration`; null for none
    /// @throws IOException if a keytab or `krb5.conf` cannot be used
    @Nullable SaslLogin login(@Nullable Path configuration) throws InvalidConfig, IOException {
        if (usesTicketCache && jaas != null) {
            throw new InvalidConfig("--kerberos and --jaas cannot be combined");
        }
        var options = new HashMap<String, String>();
        if (jaas != null) {
            options.put(LoginConfig.JAAS_FILE, jaas.toString());
        }
        if (serverPrincipal != null) {
            options.put(LoginConfig.SERVER_PRINCIPAL, serverPrincipal);
        }
        SaslLogin login =
                LoginConfig.ofClient(configuration, options, properties(), usesTicketCache);
        if (login != null) {
            login.prepare();
        }
        return login;
    }

    /// Returns the Java properties that `zkCli.sh` would have, and the `krb5.conf` of `kinit`.
    private static Map<String, String> properties() {
        var properties = new LinkedHashMap<String, String>();
        String krb5 = System.getenv().getOrDefault("KRB5_CONFIG", "");
        if (!krb5.isEmpty()) {
            properties.put(Krb5Settings.FILE, krb5.split(":", 2)[0]);
        }
        for (String variable : List.of("CLIENT_JVMFLAGS", "JVMFLAGS")) {
            PROPERTY.matcher(System.getenv().getOrDefault(variable, ""))
                    .results()
                    .forEach(flag -> properties.put(flag.group(1), flag.group(2)));
        }
        System.getProperties().forEach((name, value) -> properties.put("" + name, "" + value));
        return properties;
    }
}
