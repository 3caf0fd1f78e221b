package dev.ensemble.server.config;

import dev.ensemble.server.auth.kerberos.KerberosSettings;
import dev.ensemble.server.auth.kerberos.Krb5Settings;
import dev.ensemble.server.auth.kerberos.NameRules;
import dev.ensemble.server.auth.kerberos.PrincipalName;
import dev.ensemble.server.auth.login.KerberosLogin;

import org.jspecify.annotations.Nullable;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Reads the keys with which a member accepts Kerberos tickets (`docs/kerberos.md`). The keytab is
/// not read here, since commands that only need the ports run as other users.
final class KerberosConfig {
    private static final String PRINCIPAL = "kerberos.principal";
    private static final String KEYTAB = "kerberos.keytab";
    private static final String RULES = "security.auth_to_local";
    private static final String REMOVE_HOST = "kerberos.removeHostFromPrincipal";
    private static final String REMOVE_REALM = "kerberos.removeRealmFromPrincipal";

    private final ConfigValues values;
    private final @Nullable String declaredHost;

    /// @param declaredHost from the member's `server.N` line; null if there is none
    KerberosConfig(ConfigValues values, @Nullable String declaredHost) {
        this.values = values;
        this.declaredHost = declaredHost;
    }

    /// Returns whether the configuration names a principal without a JAAS file.
    boolean hasOwnKeys() {
        return values.has(PRINCIPAL) || values.has(KEYTAB);
    }

    /// Returns null if Kerberos is off.
    ///
    /// @param section the server's JAAS section; null if there is none
    @Nullable KerberosSettings read(@Nullable JaasSection section) throws InvalidConfig {
        Map<String, String> module = section == null ? null : section.kerberos();
        if (hasOwnKeys()) {
            if (section != null) {
                throw new InvalidConfig(
                        "%s and the JAAS section %s both configure SASL for clients: remove one"
                                .formatted(PRINCIPAL, section));
            }
            return fromOwnKeys();
        }
        if (section != null && module != null) {
            return fromJaas(section, module);
        }
        for (String key : List.of(REMOVE_HOST, REMOVE_REALM, RULES)) {
            if (values.has(key)) {
                values.warn(
                        "%s has no effect: Kerberos is off. It needs %s, or a JAAS file with Krb5LoginModule in %s"
                                .formatted(key, PRINCIPAL, JaasSection.KEY));
            }
        }
        return null;
    }

    private KerberosSettings fromOwnKeys() throws InvalidConfig {
        String principal = values.text(PRINCIPAL);
        Path keytab = values.path(KEYTAB);
        if (principal == null) {
            throw values.missing(PRINCIPAL, KEYTAB + " needs it, such as zookeeper/_HOST@REALM");
        }
        if (keytab == null) {
            throw values.missing(KEYTAB, PRINCIPAL + " needs the file with its keys");
        }
        return settings(servicePrincipal(PRINCIPAL, principal), keytab);
    }

    /// A member only accepts tickets, so the options for obtaining one, such as `isInitiator` and
    /// `useTicketCache`, are irrelevant.
    private KerberosSettings fromJaas(JaasSection section, Map<String, String> module)
            throws InvalidConfig {
        String principal = module.get("principal");
        String keytab = module.get("keyTab");
        if (principal == null || keytab == null || !Boolean.parseBoolean(module.get("useKeyTab"))) {
            throw section.mustHave(
                    "useKeyTab=true, keyTab=\"FILE\" and principal=\"zookeeper/HOST@REALM\"");
        }
        if (section.digest() != null) {
            values.warn(
                    "the users in the JAAS section %s cannot log in: it also has Krb5LoginModule, and a server has one mechanism"
                            .formatted(section));
        }
        return settings(
                servicePrincipal("principal of the JAAS section " + section, principal),
                KerberosLogin.keytabFile(keytab));
    }

    private KerberosSettings settings(PrincipalName principal, Path keytab) throws InvalidConfig {
        return new KerberosSettings(
                principal.needsHost() ? principal.onHost(ownHost()) : principal,
                keytab,
                nameRules(),
                krb5(values),
                values.isOn("requireKerberosConfig"));
    }

    /// Parses the principal of a server.
    ///
    /// @param source where the text is from, for the error
    static PrincipalName servicePrincipal(String source, String text) throws InvalidConfig {
        PrincipalName principal = PrincipalName.parse(text);
        if (principal == null || principal.host() == null) {
            throw new InvalidConfig(
                    "invalid %s '%s': expected SERVICE/HOST@REALM, such as zookeeper/_HOST@EXAMPLE.COM"
                            .formatted(source, text));
        }
        return principal;
    }

    private String ownHost() throws InvalidConfig {
        if (declaredHost != null) {
            return declaredHost;
        }
        try {
            return InetAddress.getLocalHost().getCanonicalHostName();
        } catch (UnknownHostException e) {
            throw new InvalidConfig(
                    "cannot replace _HOST in the Kerberos principal: " + e.getMessage());
        }
    }

    private NameRules nameRules() throws InvalidConfig {
        String rules = values.textOrDefault(RULES);
        try {
            return new NameRules(rules, isTrue(REMOVE_HOST), isTrue(REMOVE_REALM));
        } catch (IllegalArgumentException e) {
            throw new InvalidConfig("invalid " + RULES + ": " + e.getMessage());
        }
    }

    /// ZooKeeper reads `True` as false here. Reading it differently would change identities.
    private boolean isTrue(String key) {
        String value = values.textOrDefault(key);
        if (!value.equals("true") && !value.equalsIgnoreCase("false")) {
            values.warn(key + "=" + value + " means false, as in ZooKeeper: write exactly true");
        }
        return value.equals("true");
    }

    static Krb5Settings krb5(ConfigValues values) {
        var properties = new HashMap<String, String>();
        for (String name : Krb5Settings.NAMES) {
            if (values.has(name)) {
                properties.put(name, values.text(name, ""));
            }
        }
        return new Krb5Settings(properties);
    }
}
