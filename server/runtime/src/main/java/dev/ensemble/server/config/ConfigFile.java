package dev.ensemble.server.config;

import org.jspecify.annotations.Nullable;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/// The configuration file as it was read at startup, for comparison with later versions.
///
/// The class has no `toString`, since the file contains secrets.
public final class ConfigFile {
    private final Path path;
    private final String text;
    private final List<Map.Entry<String, String>> entriesAtStart;

    private final Map<String, String> jvmOptions;
    private final @Nullable Path dynamicPath;
    private final @Nullable String dynamicText;

    /// @param atStart keys as written, and values, in the order of the file
    /// @param options system properties, used where the file does not set the key
    ConfigFile(
            Path path,
            String text,
            List<Map.Entry<String, String>> atStart,
            Map<String, String> options,
            @Nullable Path dynamicPath,
            @Nullable String dynamicText) {
        this.path = path;
        this.text = text;
        this.entriesAtStart = List.copyOf(atStart);
        this.jvmOptions = Map.copyOf(options);
        this.dynamicPath = dynamicPath;
        this.dynamicText = dynamicText;
    }

    Map<String, String> jvmOptions() {
        return jvmOptions;
    }

    public Path path() {
        return path;
    }

    /// Returns the text of the file, including its secrets.
    public String text() {
        return text;
    }

    /// Returns the text of the file for admin commands that anyone may run. Only known keys show
    /// their values, since the value of an unknown key may be a secret.
    public String textWithoutSecrets() {
        var text = new StringBuilder();
        for (Map.Entry<String, String> entry : entriesAtStart) {
            String bare = ConfigValues.withoutPrefix(entry.getKey());
            boolean shown = !ConfigKeys.isSecret(bare) && ConfigKeys.support(bare) != null;
            text.append(entry.getKey())
                    .append('=')
                    .append(shown ? entry.getValue() : "***")
                    .append('\n');
        }
        return text.toString();
    }

    /// Returns the `dynamicConfigFile`; null if there is none.
    public @Nullable Path dynamicPath() {
        return dynamicPath;
    }

    public @Nullable String dynamicText() {
        return dynamicText;
    }

    /// Returns the lines that the hash covered at startup.
    public SortedMap<String, String> linesAtStart() {
        return hashedLines(entriesAtStart);
    }

    /// Returns the entries in effect after the file has changed: the new values of reloadable keys,
    /// and the startup values of all others.
    List<Map.Entry<String, String>> inForce(List<Map.Entry<String, String>> now) {
        var both = new ArrayList<Map.Entry<String, String>>();
        for (Map.Entry<String, String> entry : entriesAtStart) {
            if (!ConfigKeys.isLive(entry.getKey())) {
                both.add(entry);
            }
        }
        for (Map.Entry<String, String> entry : now) {
            if (ConfigKeys.isLive(entry.getKey())) {
                both.add(entry);
            }
        }
        return both;
    }

    /// Returns the changed keys that need a restart, sorted.
    List<String> waitingForRestart(List<Map.Entry<String, String>> now) {
        return changedKeys(hashedLines(entriesAtStart), hashedLines(now)).stream()
                .filter(key -> !ConfigKeys.isLive(key))
                .toList();
    }

    /// Returns the keys with different values, sorted.
    public static List<String> changedKeys(
            SortedMap<String, String> before, SortedMap<String, String> after) {
        Set<String> keys = new TreeSet<>(before.keySet());
        keys.addAll(after.keySet());
        keys.removeIf(key -> Objects.equals(before.get(key), after.get(key)));
        return List.copyOf(keys);
    }

    /// Returns the lines that the hash covers: all except those about membership and the first
    /// start.
    static SortedMap<String, String> hashedLines(List<Map.Entry<String, String>> entries) {
        var lines = new TreeMap<String, String>();
        for (Map.Entry<String, String> entry : entries) {
            lines.put(entry.getKey(), entry.getValue());
        }
        lines.keySet().removeIf(ConfigFile::isMembership);
        return lines;
    }

    /// Hashes the configuration; `docs/http-api.md` lists what the hash covers. The hash is public,
    /// so it covers no secrets, which could otherwise be guessed from it.
    static String hash(List<Map.Entry<String, String>> entries) {
        return Config.sha256(
                hashedLines(entries).entrySet().stream()
                        .filter(line -> !ConfigKeys.isSecret(line.getKey()))
                        .map(line -> line.getKey() + "=" + line.getValue() + "\n")
                        .collect(Collectors.joining()));
    }

    private static boolean isMembership(String key) {
        return Set.of("bootstrap", "ensembleId", "version").contains(key)
                || key.startsWith("server.")
                || key.startsWith("group.")
                || key.startsWith("weight.");
    }
}
