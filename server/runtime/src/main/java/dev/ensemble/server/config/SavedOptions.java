package dev.ensemble.server.config;

import dev.ensemble.server.files.AtomicFile;

import java.io.IOException;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Properties;

/// The settings that `ensemble migrate` took from the `-D` flags of ZooKeeper's JVM. They are kept
/// in the `dataDir`, so that every later start has them. The configuration file and this JVM's own
/// flags take precedence.
public final class SavedOptions {
    private SavedOptions() {}

    public static Path file(Path dataDir) {
        return dataDir.resolve("migrated.cfg");
    }

    /// Writes the file, which only its owner may read, since a flag may be a secret.
    public static void write(Path dataDir, Map<String, String> options) throws IOException {
        var properties = new Properties();
        properties.putAll(options);
        var text = new StringWriter();
        properties.store(text, "Written by ensemble migrate. Keys in zoo.cfg take precedence.");
        AtomicFile.write(file(dataDir), text.toString(), "rw-------");
    }

    static void addTo(ConfigValues values) throws InvalidConfig {
        Path dataDir = values.path("dataDir");
        if (dataDir != null && Files.exists(file(dataDir))) {
            Path file = file(dataDir);
            ConfigText.parse(file, ConfigParser.read(file, "the file"))
                    .entries()
                    .forEach(each -> values.addDefault(each.getKey(), each.getValue()));
        }
    }
}
