package dev.ensemble.server.config;

import dev.ensemble.server.tls.ClientAuth;
import dev.ensemble.server.tls.TlsDialer;
import dev.ensemble.server.tls.TlsSettings;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/// Reads the TLS keys (`docs/tls.md`): the family `ssl.*` for clients, `ssl.quorum.*` for members
/// and the admin port, and the keys that enable TLS.
final class TlsConfig {
    private static final String CLIENT = "ssl.";
    private static final String QUORUM = "ssl.quorum.";
    private static final List<String> TYPES = List.of("JKS", "PEM", "PKCS12");
    private static final Map<String, String> TYPE_OF_ENDING =
            Map.of(".jks", "JKS", ".pem", "PEM", ".crt", "PEM", ".p12", "PKCS12", ".pfx", "PKCS12");

    /// Placeholder for the member's id in file names, so that all members can share one
    /// configuration and each have its own certificate.
    static final String MYID = "{myid}";

    private final ConfigValues values;
    private final int myid;

    /// @param myid 0 if it is unknown
    TlsConfig(ConfigValues values, int myid) {
        this.values = values;
        this.myid = myid;
    }

    Config.Tls read() throws InvalidConfig {
        Endpoint secure = secureEndpoint();
        boolean unified = values.isOn("client.portUnification");
        boolean quorum = values.isOn("sslQuorum");
        boolean both = values.isOn("portUnification");
        boolean adminBoth = values.isOn("admin.portUnification");
        boolean adminForced = values.isOn("admin.forceHttps");
        boolean clients = secure != null || unified;
        boolean members = quorum || both || adminBoth || adminForced;
        for (String key : values.keys()) {
            boolean ofMembers = key.startsWith(QUORUM);
            if (ofMembers && !members) {
                values.warn(key + " has no effect: neither sslQuorum nor portUnification is true");
            } else if (key.startsWith(CLIENT) && !ofMembers && !clients) {
                values.warn(key + " has no effect: secureClientPort is not set");
            }
        }
        return new Config.Tls(
                secure,
                unified,
                clients ? serverSettings(CLIENT, values.isOn("client.certReload")) : null,
                quorum,
                both,
                members ? serverSettings(QUORUM, values.isOn("sslQuorumReloadCertFiles")) : null,
                adminForced ? Config.Https.ONLY : adminBoth ? Config.Https.BOTH : Config.Https.NONE,
                values.isOn("admin.needClientAuth"));
    }

    /// Returns the settings of a mirror for its connections with ZooKeeper.
    ///
    /// @param keys values of keys `ssl.quorum.*`
    static TlsSettings mirrorSettings(Map<String, String> keys) throws InvalidConfig {
        for (Map.Entry<String, String> each : keys.entrySet()) {
            if (!each.getKey().startsWith(QUORUM) || ConfigKeys.support(each.getKey()) == null) {
                // The message omits the value, which may be a password.
                throw new InvalidConfig(
                        each.getKey()
                                + " is not a key for TLS between servers: it must be one of"
                                + " ssl.quorum.*, such as ssl.quorum.keyStore.location");
            }
        }
        var values = new ConfigValues(List.copyOf(keys.entrySet()));
        return new TlsConfig(values, 0).serverSettings(QUORUM, true);
    }

    /// Returns the settings in a client's file; null if it does not enable TLS.
    TlsDialer.@Nullable Settings clientSettings() throws InvalidConfig {
        if (!values.isOn("client.secure", false)) {
            return null;
        }
        rejectClasses(CLIENT);
        return new TlsDialer.Settings(
                store(CLIENT + "keyStore."),
                store(CLIENT + "trustStore."),
                new TlsSettings.Algorithms(protocols(CLIENT), list(CLIENT + "ciphersuites")),
                values.isOn(CLIENT + "hostnameVerification"),
                new TlsSettings.Revocation(
                        values.isOn(CLIENT + "crl"), values.isOn(CLIENT + "ocsp")));
    }

    private @Nullable Endpoint secureEndpoint() throws InvalidConfig {
        String address = values.text("secureClientPortAddress");
        if (!values.has("secureClientPort")) {
            if (address != null) {
                throw InvalidConfig.of(
                        "secureClientPortAddress", address, "secureClientPort is not set");
            }
            return null;
        }
        return new Endpoint(
                values.textOrDefault("secureClientPortAddress"),
                values.number("secureClientPort", 0));
    }

    private TlsSettings serverSettings(String prefix, boolean reload) throws InvalidConfig {
        rejectClasses(prefix);
        ClientAuth clientAuth =
                ClientAuth.valueOf(values.word(prefix + "clientAuth").toUpperCase(Locale.ROOT));
        TlsSettings.Store keyStore = store(prefix + "keyStore.");
        TlsSettings.Store trustStore = store(prefix + "trustStore.");
        if (keyStore == null) {
            throw new InvalidConfig(
                    prefix
                            + "keyStore.location is not set: TLS needs a file with a private key"
                            + " and its certificate");
        }
        boolean quorum = prefix.equals(QUORUM);
        if (trustStore == null && (quorum || clientAuth != ClientAuth.NONE)) {
            throw new InvalidConfig(
                    prefix
                            + "trustStore.location is not set: it must be a file with the"
                            + " trusted certificates"
                            + (quorum ? "" : ", or " + prefix + "clientAuth must be none"));
        }
        boolean verify = values.isOn(prefix + "hostnameVerification");
        return new TlsSettings(
                prefix,
                keyStore,
                trustStore,
                new TlsSettings.Algorithms(protocols(prefix), list(prefix + "ciphersuites")),
                clientAuth,
                new TlsSettings.Revocation(
                        values.isOn(prefix + "crl"), values.isOn(prefix + "ocsp")),
                verify,
                verify && values.isOn(prefix + "clientHostnameVerification", quorum),
                new TlsSettings.Handshakes(
                        values.number(prefix + "handshakeDetectionTimeoutMillis"),
                        Math.max(0, handshakeLimit())),
                reload);
    }

    private int handshakeLimit() throws InvalidConfig {
        return values.number("netty.server.outstandingHandshake.limit");
    }

    /// Rejects custom classes, since the server does not load external code.
    private void rejectClasses(String prefix) throws InvalidConfig {
        String supplier = values.text(prefix + "context.supplier.class");
        if (supplier != null) {
            throw InvalidConfig.of(
                    prefix + "context.supplier.class",
                    supplier,
                    "custom classes are not loaded; remove the line and configure"
                            + " key and trust stores");
        }
        String provider = values.textOrDefault(prefix + "authProvider");
        if (!provider.equals("x509")) {
            throw InvalidConfig.of(prefix + "authProvider", provider, "it must be x509");
        }
        String ssl = values.textOrDefault(prefix + "sslProvider");
        if (!ssl.equalsIgnoreCase("JDK")) {
            values.warn(prefix + "sslProvider=" + ssl + " has no effect: Java's own TLS is used");
        }
    }

    private List<String> protocols(String prefix) {
        List<String> enabled = list(prefix + "enabledProtocols");
        if (!enabled.isEmpty()) {
            return enabled;
        }
        String one = values.text(prefix + "protocol");
        return one == null ? List.of("TLSv1.3", "TLSv1.2") : List.of(one);
    }

    private List<String> list(String key) {
        var all = new ArrayList<String>();
        for (String each : values.text(key, "").split(",", -1)) {
            if (!each.isBlank()) {
                all.add(each.strip());
            }
        }
        return all;
    }

    private TlsSettings.@Nullable Store store(String key) throws InvalidConfig {
        String location = values.text(key + "location");
        if (location == null || location.isEmpty()) {
            return null;
        }
        return new TlsSettings.Store(
                key,
                values.path(
                        key + "location",
                        myid == 0 ? location : location.replace(MYID, Integer.toString(myid))),
                type(key, location),
                values.text(key + "password"),
                values.path(key + "passwordPath"));
    }

    private String type(String key, String location) throws InvalidConfig {
        String type = values.text(key + "type");
        if (type != null) {
            String upper = type.toUpperCase(Locale.ROOT);
            if (!TYPES.contains(upper)) {
                throw InvalidConfig.of(
                        key + "type", type, "it must be " + String.join(" or ", TYPES));
            }
            return upper;
        }
        int dot = location.lastIndexOf('.');
        String ending = dot < 0 ? "" : location.substring(dot).toLowerCase(Locale.ROOT);
        String known = TYPE_OF_ENDING.get(ending);
        if (known == null) {
            throw InvalidConfig.of(
                    key + "location",
                    location,
                    "its file name does not show its type; set "
                            + key
                            + "type to "
                            + String.join(" or ", TYPES));
        }
        return known;
    }
}
