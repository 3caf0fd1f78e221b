package dev.ensemble.server.config;

import dev.ensemble.server.auth.AuthSchemes;
import dev.ensemble.server.auth.SaslScheme;
import dev.ensemble.server.auth.X509Scheme;
import dev.ensemble.server.auth.kerberos.KerberosSettings;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Id;

import org.jspecify.annotations.Nullable;

import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;

/// Reads the authentication keys (`docs/security.md`).
final class AuthConfig {
    private static final String PACKAGE = "org.apache.zookeeper.server.auth.";

    /// The scheme of each of ZooKeeper's authentication provider classes that is built in here.
    private static final Map<String, String> PROVIDERS =
            new TreeMap<>(
                    Map.of(
                            PACKAGE + "IPAuthenticationProvider", "ip",
                            PACKAGE + "DigestAuthenticationProvider", "digest",
                            PACKAGE + "X509AuthenticationProvider", "x509",
                            PACKAGE + "SASLAuthenticationProvider", "sasl",
                            PACKAGE + "EnsembleAuthenticationProvider", "ensemble"));

    private static final String JAAS = JaasSection.KEY;
    private static final String SECTION = "sasl.serverconfig";
    private static final String SUPER_PASSWORD = "SASLAuthenticationProvider.superPassword";

    private final ConfigValues values;
    private final Config.Tls tls;
    private final MembershipConfig membership;

    AuthConfig(ConfigValues values, Config.Tls tls, MembershipConfig membership) {
        this.values = values;
        this.tls = tls;
        this.membership = membership;
    }

    Config.Auth read() throws InvalidConfig {
        String algorithm = values.textOrDefault("DigestAuthenticationProvider.digestAlg");
        try {
            MessageDigest.getInstance(algorithm);
        } catch (NoSuchAlgorithmException _) {
            throw InvalidConfig.of(
                    "DigestAuthenticationProvider.digestAlg",
                    algorithm,
                    "it must be a hash algorithm that this JVM supports, such as"
                            + " SHA1 or SHA-256");
        }
        String superDigest = values.text("DigestAuthenticationProvider.superDigest");
        if (superDigest != null && superDigest.indexOf(':') < 1) {
            // The message must not include the value, which is sensitive.
            throw new InvalidConfig(
                    "DigestAuthenticationProvider.superDigest is invalid: it must"
                            + " be user:digest in base64");
        }
        Set<String> providers = providers();
        boolean digest = values.isOn("DigestAuthenticationProvider.enabled");
        X509Scheme x509 = tls.clients() != null || providers.contains("x509") ? x509() : null;
        var kerberosKeys = new KerberosConfig(values, membership.principalHost());
        JaasSection section = serverSection(kerberosKeys.hasOwnKeys());
        KerberosSettings kerberos = kerberosKeys.read(section);
        SaslScheme sasl = sasl(providers.contains("sasl"), section, kerberos != null);
        boolean isQuorumPortOpen =
                !membership.isStandalone() && (!tls.sslQuorum() || tls.portUnification());
        Set<String> ensembles =
                providers.contains("ensemble") ? words(values.text("ensembleAuthName", "")) : null;
        var known = new TreeSet<>(Set.of("ip"));
        if (digest) {
            known.add("digest");
        }
        if (x509 != null) {
            known.add("x509");
        }
        if (sasl != null) {
            known.add("sasl");
        }
        return new Config.Auth(
                values.isOn("skipACL"),
                new Config.Digest(digest, superDigest, superUser(), algorithm),
                x509,
                sasl,
                ensembles,
                enforced(known),
                kerberos,
                LoginConfig.ofMember(values, isQuorumPortOpen));
    }

    private Config.@Nullable SuperUser superUser() throws InvalidConfig {
        Path digests = values.path("DigestAuthenticationProvider.superDigestFile");
        Path password = values.path("DigestAuthenticationProvider.superPasswordFile");
        return digests == null && password == null ? null : new Config.SuperUser(digests, password);
    }

    private Set<String> providers() throws InvalidConfig {
        var schemes = new TreeSet<String>();
        for (Map.Entry<String, String> each : values.withPrefix("authProvider.").entrySet()) {
            String scheme = PROVIDERS.get(each.getValue());
            if (scheme == null) {
                throw InvalidConfig.of(
                        "authProvider." + each.getKey(),
                        each.getValue(),
                        "custom classes are not loaded; it must be one of "
                                + String.join(", ", PROVIDERS.keySet()));
            }
            schemes.add(scheme);
        }
        return schemes;
    }

    /// Reads the required schemes: every connection must use one of them. A scheme that no client
    /// can use is an error.
    private Set<String> enforced(Set<String> known) throws InvalidConfig {
        Set<String> wanted = words(values.text("enforce.auth.schemes", ""));
        boolean on = values.isOn("enforce.auth.enabled");
        if (on && wanted.isEmpty()) {
            throw new InvalidConfig(
                    "enforce.auth.schemes is not set: with enforce.auth.enabled=true it must be"
                            + " schemes of "
                            + known);
        }
        if (!on && !wanted.isEmpty()) {
            values.warn("enforce.auth.schemes has no effect: enforce.auth.enabled is not true");
        }
        var enforced = new TreeSet<>(on ? wanted : Set.of());
        if (values.isOn("sessionRequireClientSASLAuth")) {
            if (!known.contains("sasl")) {
                throw InvalidConfig.of(
                        "sessionRequireClientSASLAuth",
                        "true",
                        JAAS + " must also be set, or no client can authenticate");
            }
            enforced.add("sasl");
        }
        for (String scheme : enforced) {
            if (!known.contains(scheme)) {
                throw InvalidConfig.of(
                        "enforce.auth.schemes",
                        values.text("enforce.auth.schemes", ""),
                        "no provider for " + scheme + " is configured; it must be one of " + known);
            }
        }
        return enforced;
    }

    private static Set<String> words(String list) {
        var words = new TreeSet<String>();
        for (String word : list.split(",", -1)) {
            if (!word.isBlank()) {
                words.add(word.strip());
            }
        }
        return words;
    }

    // x509.

    private X509Scheme x509() throws InvalidConfig {
        String prefix = "X509AuthenticationProvider.";
        String superUser = values.text(prefix + "superUser");
        String kind = values.text(prefix + "clientCertIdType", "");
        if (!kind.equalsIgnoreCase("SAN")) {
            if (!kind.isEmpty()) {
                throw InvalidConfig.of(
                        prefix + "clientCertIdType",
                        kind,
                        "it must be SAN; remove the key to use the certificate's subject");
            }
            return new X509Scheme(superUser, null);
        }
        String type = prefix + "clientCertIdSanMatchType";
        if (!values.has(type)) {
            throw new InvalidConfig(
                    type
                            + " is not set: with clientCertIdType=SAN it must be the type"
                            + " of the alternative name, such as 6 for a URI");
        }
        return new X509Scheme(
                superUser,
                new X509Scheme.AlternativeName(
                        values.number(type, 0),
                        pattern(prefix + "clientCertIdSanMatchRegex"),
                        pattern(prefix + "clientCertIdSanExtractRegex"),
                        values.number(prefix + "clientCertIdSanExtractMatcherGroupIndex")));
    }

    private Pattern pattern(String key) throws InvalidConfig {
        String text = values.textOrDefault(key);
        try {
            return Pattern.compile(text);
        } catch (PatternSyntaxException e) {
            throw InvalidConfig.of(key, text, "it must be a Java regular expression");
        }
    }

    // SASL.

    private @Nullable SaslScheme sasl(
            boolean wanted, @Nullable JaasSection section, boolean hasKerberos)
            throws InvalidConfig {
        Map<String, String> users = section == null || hasKerberos ? null : users(section);
        if (users == null && !hasKerberos) {
            if (!wanted) {
                return null;
            }
            values.warn(
                    "authProvider names SASL, and "
                            + JAAS
                            + " is not set: no client can authenticate by SASL, and none has to");
        }
        if (users != null && values.has("fips-mode") && values.isOn("fips-mode", true)) {
            throw InvalidConfig.of(
                    "fips-mode",
                    values.text("fips-mode", ""),
                    "SASL here is DIGEST-MD5, which FIPS does not allow: it must be false, or "
                            + JAAS
                            + " be removed");
        }
        var superUsers = new TreeSet<>(values.withPrefix("superUser.").values());
        String superUser = values.text("superUser");
        if (superUser != null) {
            superUsers.add(superUser);
        }
        return new SaslScheme(
                users,
                superUsers,
                values.text("letAnySaslUserDoX"),
                values.isOn("allowSaslFailedClients"));
    }

    /// Returns null if there is no JAAS file, or it has no section for client logins.
    ///
    /// @param isOptional whether other keys configure SASL for clients
    private @Nullable JaasSection serverSection(boolean isOptional) throws InvalidConfig {
        String file = JaasSection.file(values);
        if (file == null) {
            return null;
        }
        String name = values.textOrDefault(SECTION);
        JaasSection section = JaasSection.read(values, file, name);
        if (section == null && values.has(SECTION)) {
            throw JaasSection.missing(file, name);
        }
        if (section == null && !isOptional) {
            // Only a warning, as in ZooKeeper: the file may be meant for this process as a client.
            values.warn(
                    JAAS
                            + "="
                            + file
                            + " has no section Server: no client can authenticate by SASL");
        }
        return section;
    }

    /// Reads the passwords by user, in the format of ZooKeeper's DigestLoginModule:
    /// `user_NAME="password"`.
    private Map<String, String> users(JaasSection section) throws InvalidConfig {
        var users = new HashMap<String, String>();
        Objects.requireNonNull(section.digest())
                .forEach((option, password) -> {
                    if (option.startsWith("user_")) {
                        users.put(option.substring("user_".length()), password);
                    }
                });
        String superPassword = values.text(SUPER_PASSWORD);
        if (superPassword != null) {
            users.put("super", superPassword);
        }
        if (users.isEmpty()) {
            throw section.mustHave("users: " + List.of("user_NAME=\"password\""));
        }
        return users;
    }

    /// Reads `admin.trustedIdentities`. Error messages omit the value, which may be a password
    /// entered by mistake.
    static List<Acl> trustedIdentities(ConfigValues values) throws InvalidConfig {
        String key = "admin.trustedIdentities";
        var trusted = new ArrayList<Acl>();
        for (String word : values.text(key, "").split(";", -1)) {
            String[] parts = word.strip().split(":", 2);
            if (parts.length == 2 && AuthSchemes.isProvableOverHttp(new Id(parts[0], parts[1]))) {
                trusted.add(new Acl(Acl.ALL, new Id(parts[0], parts[1])));
            } else if (!word.isBlank()) {
                throw new InvalidConfig(
                        "invalid %s: entry %d is not digest:USER:HASH, x509:SUBJECT or ip:RANGE"
                                .formatted(key, trusted.size() + 1));
            }
        }
        return List.copyOf(trusted);
    }
}
