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

/// A library that only benchmarks need, and that is therefore not shipped. Each jar is downloaded
/// from a Maven repository once, is cached in a directory, and must match its known checksum.
public enum Library {
    /// ZooKeeper's client and server.
    ZOOKEEPER(
            "org.apache.zookeeper.ZooKeeper",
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
                    "4aa4ca48f3dfd30b78220b7881d8cb93eac4093ec94361b6befa9487998a550b")),

    CURATOR(
            "org.apache.curator.framework.CuratorFramework",
            new Jar(
                    "org/apache/curator/curator-client/5.9.0/curator-client-5.9.0.jar",
                    "9b1d65fa1940f77199ed097a8e586534efd1e9311227939a46a0e467a5f7991a"),
            new Jar(
                    "org/apache/curator/curator-framework/5.9.0/curator-framework-5.9.0.jar",
                    "f8588d71d4b2d0b15ef5f911ceaac387563070cc328b91025047131d0c05733e"),
            new Jar(
                    "com/google/guava/guava/32.0.0-jre/guava-32.0.0-jre.jar",
                    "39f3550b0343d8d19dd4e83bd165b58ea3389d2ddb9f2148e63903f79ecdb114"),
            new Jar(
                    "com/google/guava/failureaccess/1.0.1/failureaccess-1.0.1.jar",
                    "a171ee4c734dd2da837e4b16be9df4661afab72a41adaf31eb84dfdaf936ca26")),

    JMH(
            "org.openjdk.jmh.runner.Runner",
            new Jar(
                    "org/openjdk/jmh/jmh-core/1.37/jmh-core-1.37.jar",
                    "dc0eaf2bbf0036a70b60798c785d6e03a9daf06b68b8edb0f1ba9eb3421baeb3"),
            new Jar(
                    "net/sf/jopt-simple/jopt-simple/5.0.4/jopt-simple-5.0.4.jar",
                    "df26cc58f235f477db07f753ba5a3ab243ebe5789d9f89ecf68dd62ea9a66c28"),
            new Jar(
                    "org/apache/commons/commons-math3/3.6.1/commons-math3-3.6.1.jar",
                    "1e56d7b058d28b65abd256b8458e3885b674c1d588fa43cd7d1cbb9c7ef2b308"));

    public static final String ZOOKEEPER_VERSION = "3.9.5";
    public static final String MAVEN_CENTRAL = "https://repo.maven.apache.org/maven2";

    private final String oneClass;

    @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable.
    private final List<Jar> jars;

    Library(String oneClass, Jar... jars) {
        this.oneClass = oneClass;
        this.jars = List.of(jars);
    }

    public boolean isOnClassPath() {
        return ClassLoader.getSystemResource(oneClass.replace('.', '/') + ".class") != null;
    }

    /// @param path relative to the root of a Maven repository
    private record Jar(String path, String sha256) {
        String name() {
            return path.substring(path.lastIndexOf('/') + 1);
        }
    }

    /// Downloads the jars that the directory lacks, and returns all of them.
    ///
    /// @throws IOException with the reason and a workaround if a jar cannot be downloaded
    public List<Path> fetch(URI repository, Path directory) throws IOException {
        Files.createDirectories(directory);
        List<Path> files = new ArrayList<>();
        for (Jar jar : jars) {
            Path file = directory.resolve(jar.name());
            if (!Files.exists(file) || !sha256(file).equals(jar.sha256())) {
                fetch(URI.create(repository + "/" + jar.path()), jar, file);
            }
            files.add(file);
        }
        return files;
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
