package dev.ensemble.e2e.harness;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;

import dev.ensemble.e2e.client.ZooKeeperPod;

import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;

import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;

/// An image with a real ZooKeeper server: our server's image, for its Java runtime, plus one layer
/// with ZooKeeper's jars from the test class path.
final class ZooKeeperImage {
    static final String NAME = "localhost/ensemble-e2e-zookeeper:1";

    /// Prefix of the pods' command; the arguments of [ZooKeeperPod] follow.
    static final List<String> COMMAND =
            List.of(
                    "/opt/ensemble/lib/runtime/bin/java",
                    "-Xmx96m",
                    "-XX:+UseSerialGC",
                    "-XX:TieredStopAtLevel=1",
                    "-cp",
                    "/zookeeper:/zookeeper/*",
                    ZooKeeperPod.class.getName());

    private static final String LAYER = "zookeeper.tar";
    private static final List<String> JARS =
            List.of(
                    "zookeeper-",
                    "netty-",
                    "slf4j-api-",
                    "logback-",
                    "metrics-core-",
                    "snappy-java-",
                    "commons-io-");
    private static final ObjectMapper JSON = new ObjectMapper();

    private ZooKeeperImage() {}

    /// Writes the image archive.
    ///
    /// @param base archive of the server's image
    static void write(Path base, Path archive) {
        try {
            byte[] layer = layer();
            String digest =
                    "sha256:"
                            + HexFormat.of()
                                    .formatHex(MessageDigest.getInstance("SHA-256").digest(layer));
            try (var in = new TarArchiveInputStream(Files.newInputStream(base));
                    var out = new TarArchiveOutputStream(Files.newOutputStream(archive))) {
                for (TarArchiveEntry each = in.getNextEntry();
                        each != null;
                        each = in.getNextEntry()) {
                    byte[] content = in.readAllBytes();
                    add(
                            out,
                            each.getName(),
                            switch (each.getName()) {
                                case "config.json" -> config(content, digest);
                                case "manifest.json" -> manifest(content);
                                default -> content;
                            });
                }
                add(out, LAYER, layer);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("every JDK has SHA-256", e);
        }
    }

    private static byte[] config(byte[] before, String digest) throws IOException {
        ObjectNode config = (ObjectNode) JSON.readTree(before);
        ((ArrayNode) config.path("rootfs").path("diff_ids")).add(digest);
        config.remove("history");
        return JSON.writeValueAsBytes(config);
    }

    private static byte[] manifest(byte[] before) throws IOException {
        ArrayNode images = (ArrayNode) JSON.readTree(before);
        ObjectNode image = (ObjectNode) images.get(0);
        image.putArray("RepoTags").add(NAME);
        ((ArrayNode) image.path("Layers")).add(LAYER);
        return JSON.writeValueAsBytes(images);
    }

    private static byte[] layer() throws IOException {
        var bytes = new ByteArrayOutputStream();
        try (var out = new TarArchiveOutputStream(bytes)) {
            for (String each :
                    System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
                Path jar = Path.of(each);
                String name = jar.getFileName().toString();
                if (name.endsWith(".jar") && JARS.stream().anyMatch(name::startsWith)) {
                    add(out, "zookeeper/" + name, Files.readAllBytes(jar));
                }
            }
            for (String resource :
                    Arrays.asList(
                            ZooKeeperPod.class.getName().replace('.', '/') + ".class",
                            "logback-test.xml")) {
                try (var in = ZooKeeperPod.class.getResourceAsStream("/" + resource)) {
                    add(
                            out,
                            "zookeeper/" + resource,
                            Objects.requireNonNull(in, resource).readAllBytes());
                }
            }
        }
        return bytes.toByteArray();
    }

    private static void add(TarArchiveOutputStream out, String name, byte[] content)
            throws IOException {
        var entry = new TarArchiveEntry(name);
        entry.setSize(content.length);
        out.setLongFileMode(TarArchiveOutputStream.LONGFILE_POSIX);
        out.putArchiveEntry(entry);
        out.write(content);
        out.closeArchiveEntry();
    }
}
