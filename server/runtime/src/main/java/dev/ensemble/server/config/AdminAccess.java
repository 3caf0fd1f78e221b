package dev.ensemble.server.config;

import dev.ensemble.server.tls.TlsDialer;
import dev.ensemble.server.tls.TlsSettings;

import org.jspecify.annotations.Nullable;

import java.net.InetAddress;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;

/// How a tool on a member's host reaches the admin port, according to the member's configuration
/// file.
///
/// @param tokenFile file with the token that the member expects
/// @param tls null if the port serves HTTP
public record AdminAccess(Endpoint endpoint, Path tokenFile, TlsDialer.@Nullable Settings tls) {
    /// Reads the member's file. Only the keys of the admin port must be valid.
    ///
    /// @param options system properties that are treated as keys, as for the member itself
    /// @throws InvalidConfig if the file cannot be read, or the member has no port for tools
    public static AdminAccess of(Path file, Map<String, String> options) throws InvalidConfig {
        PartialConfig config = PartialConfig.read(file, OptionalInt.empty(), options);
        Config.Admin admin = ConfigParser.admin(config.values);
        if (!admin.enabled()) {
            throw unreachable(file, "admin.enableServer=false", "remove that line");
        }
        if (admin.endpoint().port() == 0) {
            throw unreachable(file, "admin.serverPort=0, which is any free port", "set a number");
        }
        Path token = admin.access().tokenFile();
        if (token == null) {
            throw unreachable(file, "no admin.tokenFile", "set it to the path of a new file");
        }
        String host = admin.endpoint().host();
        return new AdminAccess(
                new Endpoint(
                        OwnAddress.isWildcard(host)
                                ? InetAddress.getLoopbackAddress().getHostAddress()
                                : host,
                        admin.endpoint().port()),
                token,
                config.values.isOn("admin.forceHttps") ? tls(config) : null);
    }

    private static InvalidConfig unreachable(Path file, String setting, String remedy) {
        return new InvalidConfig(
                file
                        + " has "
                        + setting
                        + ": the member does not accept this command. To change that, "
                        + remedy
                        + " and restart the member");
    }

    /// A tool uses the member's own key store and trust store. Host names are not verified: the
    /// certificate has the name by which others know the member, while the tool takes the address
    /// from the file.
    private static TlsDialer.Settings tls(PartialConfig config) throws InvalidConfig {
        ConfigValues values = config.values;
        boolean needsKey = values.isOn("admin.needClientAuth");
        int myid = needsKey ? myidFor("ssl.quorum.keyStore.location", config) : 0;
        if (myid == 0) {
            myid = myidFor("ssl.quorum.trustStore.location", config);
        }
        TlsSettings members = Objects.requireNonNull(new TlsConfig(values, myid).read().members());
        return new TlsDialer.Settings(
                needsKey ? members.keyStore() : null,
                members.trustStore(),
                members.algorithms(),
                false,
                TlsSettings.Revocation.NONE);
    }

    /// Returns the member's id if the key's value depends on it, and 0 otherwise.
    private static int myidFor(String key, PartialConfig config) throws InvalidConfig {
        try {
            return config.values.text(key, "").contains(TlsConfig.MYID) ? config.myid() : 0;
        } catch (InvalidConfig _) {
            throw new InvalidConfig(
                    "%s has %s, and the member's id is not known: write it to %s"
                            .formatted(key, TlsConfig.MYID, config.dataDir().resolve("myid")));
        }
    }
}
