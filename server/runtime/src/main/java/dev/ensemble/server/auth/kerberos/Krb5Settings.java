package dev.ensemble.server.auth.kerberos;

import dev.ensemble.server.files.FileProblem;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

import javax.security.auth.kerberos.KerberosPrincipal;

/// Settings with which the JDK finds realms and KDCs. It reads them only from system properties,
/// once per process.
///
/// @param properties a subset of [#NAMES] with their values
public record Krb5Settings(Map<String, String> properties) {
    public static final String FILE = "java.security.krb5.conf";
    public static final List<String> NAMES =
            List.of(FILE, "java.security.krb5.realm", "java.security.krb5.kdc");

    public Krb5Settings {
        properties = Map.copyOf(properties);
    }

    /// Passes the settings to the JDK. Must be called before the first use of Kerberos.
    ///
    /// @throws IOException if the file cannot be read, which the JDK would ignore
    public void install() throws IOException {
        String file = properties.get(FILE);
        if (file != null) {
            try (var in = Files.newInputStream(Path.of(file))) {
                int _ = in.read();
            } catch (IOException e) {
                throw new IOException("cannot read krb5.conf: " + FileProblem.describe(file, e), e);
            }
        }
        properties.forEach(System::setProperty);
    }

    /// Returns the default realm, or an empty string if there is none.
    ///
    /// @throws IOException if `krb5.conf` is invalid
    String defaultRealm() throws IOException {
        try {
            return new KerberosPrincipal("anyone").getRealm();
        } catch (IllegalArgumentException e) {
            if (String.valueOf(e.getMessage()).contains("Cannot locate default realm")) {
                return "";
            }
            throw new IOException("invalid " + file() + ": " + e.getMessage(), e);
        }
    }

    /// Returns the name of `krb5.conf` for messages.
    public String file() {
        return properties.getOrDefault(FILE, "/etc/krb5.conf");
    }
}
