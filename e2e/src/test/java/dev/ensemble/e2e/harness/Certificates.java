package dev.ensemble.e2e.harness;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;

/// A CA for tests. Creates keys and certificates with Java's `keytool`, in the format of Kubernetes
/// Secrets.
public final class Certificates {
    private static final String PASSWORD = "changeit";

    private final Path directory;
    private final Path ca;
    private int signed;

    /// @param directory directory for the key stores
    public Certificates(Path directory) throws IOException {
        this.directory = Files.createDirectories(directory);
        this.ca = directory.resolve("ca.p12");
        Files.deleteIfExists(ca);
        generate(ca, "CN=the authority", "bc:c");
    }

    /// Returns a new key and certificate for these DNS names: `tls.crt`, `tls.key` and `ca.crt`,
    /// each in base64.
    public Map<String, String> sign(String... names) {
        String alternatives = "san=dns:" + String.join(",dns:", names);
        Path store = directory.resolve("own-" + signed++ + ".p12");
        Path request = directory.resolve("own.csr");
        try {
            Files.deleteIfExists(store);
            generate(store, "CN=member", alternatives);
            keytool(store, "-certreq", "-alias", "own", "-file", request.toString());
            String own =
                    keytool(
                            ca,
                            "-gencert",
                            "-alias",
                            "own",
                            "-infile",
                            request.toString(),
                            "-rfc",
                            "-validity",
                            "30",
                            "-ext",
                            alternatives);
            return Map.of(
                    "tls.crt", base64(own),
                    "tls.key", base64(key(store)),
                    "ca.crt", base64(keytool(ca, "-exportcert", "-alias", "own", "-rfc")));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Replaces the file of certificates that clients trust. Clients read it for each connection.
    public static void trust(Path file, String pem) {
        try {
            Files.createDirectories(file.getParent());
            Path next = file.resolveSibling("trusted.next");
            Files.writeString(next, pem);
            Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void generate(Path store, String who, String extension) {
        keytool(
                store,
                "-genkeypair",
                "-alias",
                "own",
                "-keyalg",
                "EC",
                "-groupname",
                "secp256r1",
                "-validity",
                "30",
                "-dname",
                who,
                "-ext",
                extension);
    }

    private static String key(Path store) throws IOException {
        try (var in = Files.newInputStream(store)) {
            KeyStore keys = KeyStore.getInstance("PKCS12");
            keys.load(in, PASSWORD.toCharArray());
            byte[] key = keys.getKey("own", PASSWORD.toCharArray()).getEncoded();
            String text =
                    Base64.getMimeEncoder(64, "\n".getBytes(StandardCharsets.US_ASCII))
                            .encodeToString(key);
            return "-----BEGIN PRIVATE KEY-----\n" + text + "\n-----END PRIVATE KEY-----\n";
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(store.toString(), e);
        }
    }

    private static String keytool(Path store, String... arguments) {
        var command = new ArrayList<String>();
        command.add(Commands.jdkProgram("keytool"));
        command.addAll(List.of(arguments));
        command.addAll(
                List.of(
                        "-keystore",
                        store.toString(),
                        "-storetype",
                        "PKCS12",
                        "-storepass",
                        PASSWORD));
        String output = Commands.run(store, command);
        int begin = output.indexOf("-----BEGIN");
        return begin < 0 ? output : output.substring(begin);
    }

    private static String base64(String text) {
        return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.US_ASCII));
    }
}
