package dev.ensemble.server.bench.cluster;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;

/// The jars of a ZooKeeper server, from a Maven repository. Each is fetched once and kept in a
/// folder, and must have the known checksum.
public final class ZooKeeperJars {
    public static final String VERSION = "3.9.5";

    /// Maven Central.
    public static final String CENTRAL = "https://repo.maven.apache.org/maven2";

    /// @param path in a repository
    private record Jar(String path, String sha256) {
        String name() {
            return path.substring(path.lastIndexOf('/') + 1);
        }
    }

    private static final List<Jar> JARS =
            List.of(
                    new Jar(
                            "org/apache/zookeeper/zookeeper/3.9.5/zookeeper-3.9.5.jar",
                            "936d025db1a85f085edea25048c3f5b3de5fc29329c371a10925e3b78b0b38a0"),
                    new Jar(
                            "org/apache/zookeeper/zookeeper-jute/3.9.5/zookeeper-jute-3.9.5.jar",
                            "abcbc7f9d6c493daa118da6fa3061a201e2c521217526e8535adfb56b629e52a"),
                    new Jar(
                            "io/dropwizard/metrics/metrics-core/4.2.37/metrics-core-4.2.37.jar",
                            "3c70d19049d10f474ab803706b9c0677bcf5fd9e1afeb4f6c496f62e38b27678"),
                    new Jar(
                            "org/xerial/snappy/snappy-java/1.1.10.8/snappy-java-1.1.10.8.jar",
                            "50485d06037fea3d6e40c968386feeca6338cc9872e25549593ff3eb352cefcc"),
                    new Jar(
                            "commons-io/commons-io/2.17.0/commons-io-2.17.0.jar",
                            "4aa4ca48f3dfd30b78220b7881d8cb93eac4093ec94361b6befa9487998a550b"));

    private ZooKeeperJars() {}

    /// {@return the jars, after those that the folder lacks have been fetched}
    ///
    /// @throws IOException with the reason and a way out if a jar cannot be fetched
    public static List<Path> fetch(URI repository, Path folder) throws IOException {
        Files.createDirectories(folder);
        List<Path> jars = new ArrayList<>();
        for (Jar jar : JARS) {
            Path file = folder.resolve(jar.name());
            if (!Files.exists(file) || !sha256(file).equals(jar.sha256())) {
                fetch(URI.create(repository + "/" + jar.path()), jar, file);
            }
            jars.add(file);
        }
        return jars;
    }

    private static void fetch(URI from, Jar jar, Path file) throws IOException {
        Path partial = file.resolveSibling(jar.name() + ".part");
        try (InputStream in = from.toURL().openStream()) {
            Files.copy(in, partial, StandardCopyOption.REPLACE_EXISTING);
        } catch (IOException e) {
            throw new IOException(
                    "cannot fetch "
                            + from
                            + " ("
                            + e
                            + "): name a mirror with --repository, or put the file into "
                            + file.getParent(),
                    e);
        }
        String sum = sha256(partial);
        if (!sum.equals(jar.sha256())) {
            Files.delete(partial);
            throw new IOException(
                    from + " has the SHA-256 " + sum + ", and " + jar.sha256() + " was expected");
        }
        Files.move(partial, file, StandardCopyOption.ATOMIC_MOVE);
    }

    private static String sha256(Path file) throws IOException {
        try {
            return HexFormat.of()
                    .formatHex(
                            MessageDigest.getInstance("SHA-256").digest(Files.readAllBytes(file)));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every JDK has SHA-256", e);
        }
    }
}
