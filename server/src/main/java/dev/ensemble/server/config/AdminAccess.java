package dev.ensemble.server.config;

import dev.ensemble.server.files.FileProblem;
import dev.ensemble.server.files.TextFile;
import dev.ensemble.server.tls.TlsDialer;
import dev.ensemble.server.tls.TlsSettings;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

/// How a tool on a member's host reaches its admin port, by the member's own configuration file.
///
/// @param endpoint the address to connect to
/// @param tokenFile file with the token that the member expects
/// @param tls null if the port speaks HTTP
public record AdminAccess(Endpoint endpoint, Path tokenFile, TlsDialer.@Nullable Settings tls) {
    /// Reads the member's file. Only the keys of the admin port must be valid.
    ///
    /// @param options system properties that count as keys, as for the member itself
    /// @throws InvalidConfig if the file cannot be read, or the member has no port for tools
    public static AdminAccess of(Path file, Map<String, String> options) throws InvalidConfig {
        ConfigValues values = ConfigParser.values(file, options);
        Config.Admin admin = ConfigParser.admin(values);
        if (!admin.enabled()) {
            throw unreachable(file, "admin.enableServer=false", "remove that line");
        }
        if (admin.endpoint().port() == 0) {
            throw unreachable(file, "admin.serverPort=0, which is any free port", "set a number");
        }
        Path token = admin.tokenFile();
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
                tls(values));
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

    /// The member's own key and trust store serve a tool too. Host names are not checked: the
    /// certificate names the member as others know it, and the tool has its address from the file.
    private static TlsDialer.@Nullable Settings tls(ConfigValues values) throws InvalidConfig {
        int myid = myid(values);
        Config.Tls tls = new TlsConfig(values, myid).read();
        TlsSettings members = tls.members();
        if (members == null || tls.admin() != Config.Https.ONLY) {
            return null;
        }
        boolean isKeyUnknown =
                myid == 0 && members.keyStore().location().toString().contains(TlsConfig.MYID);
        if (isKeyUnknown && tls.adminNeedsClientCertificate()) {
            throw new InvalidConfig(
                    "ssl.quorum.keyStore.location has "
                            + TlsConfig.MYID
                            + ", and the member's id is not known: write it to "
                            + myidFile(values));
        }
        return new TlsDialer.Settings(
                isKeyUnknown ? null : members.keyStore(),
                members.trustStore(),
                members.protocols(),
                members.ciphers(),
                false,
                false,
                false);
    }

    /// {@return the member's id; 0 if only its command line had it}
    private static int myid(ConfigValues values) throws InvalidConfig {
        Path file = myidFile(values);
        if (file == null || Files.notExists(file)) {
            boolean isAlone =
                    values.withPrefix("server.").isEmpty() && !values.has("dynamicConfigFile");
            return isAlone ? 1 : 0;
        }
        try {
            return MembershipConfig.myid(file, TextFile.read(file));
        } catch (IOException e) {
            throw new InvalidConfig("the file " + FileProblem.describe(e));
        }
    }

    private static @Nullable Path myidFile(ConfigValues values) throws InvalidConfig {
        Path dataDir = values.path("dataDir");
        return dataDir == null ? null : dataDir.resolve("myid");
    }
}
