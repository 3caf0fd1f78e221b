package dev.ensemble.server.config;

import dev.ensemble.server.auth.kerberos.KerberosSettings;
import dev.ensemble.server.auth.kerberos.Krb5Settings;
import dev.ensemble.server.auth.kerberos.PrincipalName;
import dev.ensemble.server.auth.login.KerberosLogin;
import dev.ensemble.server.auth.login.PasswordLogin;
import dev.ensemble.server.auth.login.SaslLogin;

import org.jspecify.annotations.Nullable;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/// Reads the keys with which `ensemble cli` and a mirror log in with SASL. They are the keys of
/// ZooKeeper's Java client and of a ZooKeeper follower.
public final class LoginConfig {
    public static final String JAAS_FILE = JaasSection.KEY;
    public static final String SERVER_PRINCIPAL = "server.principal";

    private static final String ENABLE = "quorum.auth.enableSasl";
    private static final String LEARNER_REQUIRES = "quorum.auth.learnerRequireSasl";
    private static final String SERVER_REQUIRES = "quorum.auth.serverRequireSasl";
    private static final String MIRROR_ONLY = "quorum.auth.mirrorOnly";
    private static final String QUORUM_SECTION = "quorum.auth.learner.saslLoginContext";
    private static final String QUORUM_PRINCIPAL = "quorum.auth.kerberos.servicePrincipal";
    private static final String CLIENT_SECTION = "sasl.clientconfig";

    private LoginConfig() {}

    /// Returns the login of a client, or null if it has none.
    ///
    /// @param file a configuration file of ZooKeeper's client; null for none
    /// @param options keys from the command line, which take precedence over the file
    /// @param defaults Java properties, over which the file takes precedence
    /// @param usesTicketCache whether to log in by Kerberos without a JAAS file
    public static @Nullable SaslLogin ofClient(
            @Nullable Path file,
            Map<String, String> options,
            Map<String, String> defaults,
            boolean usesTicketCache)
            throws InvalidConfig {
        var entries = new ArrayList<>(defaults.entrySet());
        if (file != null) {
            String text = ConfigParser.read(file, "the client configuration");
            entries.addAll(ConfigText.parse(file, text).entries());
        }
        entries.addAll(options.entrySet());
        var values = new ConfigValues(entries);
        if (usesTicketCache) {
            return clientKerberos(values, Map.of("useTicketCache", "true"));
        }
        String jaas = JaasSection.file(values);
        boolean isAskedFor = options.containsKey(JAAS_FILE);
        if (jaas == null || (!isAskedFor && !values.isOn("sasl.client", true))) {
            return null;
        }
        String name = values.text(CLIENT_SECTION, "Client");
        JaasSection section = JaasSection.read(values, jaas, name);
        if (section == null) {
            if (isAskedFor || values.has(CLIENT_SECTION)) {
                throw JaasSection.missing(jaas, name);
            }
            return null; // The file is a server's configuration.
        }
        return section.kerberos() == null
                ? password(section, PasswordLogin.Port.CLIENT)
                : clientKerberos(values, section.kerberos());
    }

    private static SaslLogin clientKerberos(ConfigValues values, Map<String, String> module)
            throws InvalidConfig {
        String defaultValue = values.text("sasl.client.username", "zookeeper") + "/_HOST";
        return new KerberosLogin(
                module,
                KerberosConfig.krb5(values),
                KerberosConfig.servicePrincipal(
                        "server principal", values.text(SERVER_PRINCIPAL, defaultValue)),
                values.isOn("sasl.client.canonicalize.hostname", true));
    }

    /// Returns the login of a mirror whose keys are given separately from the member's
    /// configuration.
    public static SaslLogin ofMirror(Map<String, String> keys, Config member) throws InvalidConfig {
        var values = new ConfigValues(List.copyOf(keys.entrySet()));
        var known = new ArrayList<>(List.of(JAAS_FILE, QUORUM_SECTION, QUORUM_PRINCIPAL));
        known.addAll(Krb5Settings.NAMES);
        for (String key : values.keys()) {
            if (!known.contains(key)) {
                throw new InvalidConfig(
                        "invalid key '%s' in --sasl: expected one of %s"
                                .formatted(key, String.join(", ", known)));
            }
        }
        KerberosSettings kerberos = member.auth().kerberos();
        if (kerberos != null) {
            kerberos.krb5().properties().forEach(values::addDefault);
            if (!KerberosConfig.krb5(values).equals(kerberos.krb5())) {
                throw new InvalidConfig(
                        "--sasl and the member's configuration differ in java.security.krb5.*, but"
                                + " a process has one krb5.conf: set it in the configuration only");
            }
        }
        return learner(values);
    }

    /// Returns whether [#ofMember] handles this key for SASL between servers. Without a JAAS file
    /// such a key cannot come from a working ZooKeeper, and is rejected.
    static boolean handles(ConfigValues values, String key) {
        return List.of(ENABLE, LEARNER_REQUIRES, SERVER_REQUIRES).contains(key)
                && JaasSection.file(values) != null;
    }

    /// Returns the mirror's login from a member's configuration, or null if it has none.
    ///
    /// @param isQuorumPortOpen whether the member has a quorum port that accepts plaintext
    /// @throws InvalidConfig also if the member would admit peers that ZooKeeper rejects
    static @Nullable SaslLogin ofMember(ConfigValues values, boolean isQuorumPortOpen)
            throws InvalidConfig {
        boolean isEnabled = values.isOn(ENABLE, false);
        boolean isRequired = values.isOn(SERVER_REQUIRES, false);
        boolean logsIn = isRequired || values.isOn(LEARNER_REQUIRES, false);
        if (logsIn && !isEnabled) {
            throw values.missing(
                    ENABLE,
                    "it must be true for " + (isRequired ? SERVER_REQUIRES : LEARNER_REQUIRES));
        }
        if (isRequired && isQuorumPortOpen && !values.isOn(MIRROR_ONLY)) {
            throw InvalidConfig.of(
                    SERVER_REQUIRES,
                    "true",
                    "only the mirror uses SASL; members authenticate each other by TLS. Set"
                        + " sslQuorum=true without portUnification, or accept an unauthenticated"
                        + " quorum port with "
                            + MIRROR_ONLY
                            + "=true");
        }
        if (isEnabled && isQuorumPortOpen) {
            values.warn(
                    ENABLE
                            + " applies only to the mirror: members do not authenticate each other"
                            + " without sslQuorum=true");
        }
        return logsIn ? learner(values) : null;
    }

    private static SaslLogin learner(ConfigValues values) throws InvalidConfig {
        String name = values.textOrDefault(QUORUM_SECTION);
        String file = JaasSection.file(values);
        if (file == null) {
            throw values.missing(JAAS_FILE, "it must be a JAAS file with the section " + name);
        }
        JaasSection section = JaasSection.read(values, file, name);
        if (section == null) {
            throw JaasSection.missing(file, name);
        }
        if (section.kerberos() == null) {
            return password(section, PasswordLogin.Port.QUORUM);
        }
        PrincipalName leader =
                KerberosConfig.servicePrincipal(
                        QUORUM_PRINCIPAL, values.textOrDefault(QUORUM_PRINCIPAL));
        return new KerberosLogin(section.kerberos(), KerberosConfig.krb5(values), leader, false);
    }

    private static SaslLogin password(JaasSection section, PasswordLogin.Port port)
            throws InvalidConfig {
        Map<String, String> module = Objects.requireNonNull(section.digest());
        String user = module.get("username");
        String password = module.get("password");
        if (user == null || password == null) {
            throw section.mustHave("username=\"NAME\" and password=\"PASSWORD\"");
        }
        return new PasswordLogin(port, user, password);
    }
}
