package dev.ensemble.server.config;

import org.jspecify.annotations.Nullable;

import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/// The values of a configuration by key, without the prefix `zookeeper.`. Each getter validates the
/// value.
final class ConfigValues {
    private static final String PREFIX = "zookeeper.";

    private final TreeMap<String, String> values = new TreeMap<>();
    private final List<String> warnings = new ArrayList<>();
    private final Set<String> keysWithBackslash;

    ConfigValues(ConfigText text) {
        this(text.entries(), text.keysWithBackslash());
        warnings.addAll(text.warnings());
    }

    /// @param raw keys and values in the order of the file, including repeated keys
    ConfigValues(List<Map.Entry<String, String>> raw) {
        this(raw, Set.of());
    }

    private ConfigValues(List<Map.Entry<String, String>> raw, Set<String> escaped) {
        this.keysWithBackslash = escaped;
        for (Map.Entry<String, String> entry : raw) {
            String bare = withoutPrefix(entry.getKey());
            String before = values.put(bare, entry.getValue());
            if (before != null && !before.equals(entry.getValue())) {
                warn(
                        ConfigKeys.isSecret(bare)
                                ? bare + " is given twice; the last value is used"
                                : bare
                                        + " is given twice; "
                                        + entry.getValue()
                                        + " is used, "
                                        + before
                                        + " is ignored");
            }
        }
    }

    /// Returns the key without `zookeeper.`, the prefix of ZooKeeper's system properties.
    static String withoutPrefix(String key) {
        return key.startsWith(PREFIX) ? key.substring(PREFIX.length()) : key;
    }

    /// Adds the system properties that ZooKeeper reads as keys, where the file does not set the
    /// key.
    ///
    /// @param options by name, with or without the prefix
    void addJvmOptions(Map<String, String> options) {
        options.forEach((name, value) -> {
            String key = withoutPrefix(name);
            String inFile = values.putIfAbsent(key, value);
            if (inFile != null && !inFile.equals(value)) {
                warn("-D" + name + " has no effect: the file sets " + key + " too");
            } else if (ConfigKeys.isSecret(key)) {
                warn("-D" + name + " exposes a secret in the process list; put it into the file");
            }
        });
    }

    /// Sets a key unless the file or a JVM option has set it.
    void addDefault(String name, String value) {
        values.putIfAbsent(withoutPrefix(name), value);
    }

    /// Returns the error for a missing key, which mentions a misspelling of it in the file.
    InvalidConfig missing(String key, String valid) {
        String hint =
                values.keySet().stream()
                        .filter(each -> ConfigKeys.support(each) == null)
                        .filter(each -> key.equals(KeySpelling.nearest(each)))
                        .map(each -> "; " + each + " is not a known key, did you mean " + key + "?")
                        .collect(Collectors.joining());
        return new InvalidConfig(key + " is not set: " + valid + hint);
    }

    /// Adds a warning once, however often its key is read.
    void warn(String warning) {
        if (!warnings.contains(warning)) {
            warnings.add(warning);
        }
    }

    List<String> warnings() {
        return warnings;
    }

    Set<String> keys() {
        return values.keySet();
    }

    boolean has(String key) {
        return values.containsKey(key);
    }

    /// Returns the entries whose keys have this prefix, with the prefix removed.
    SortedMap<String, String> withPrefix(String prefix) {
        var family = new TreeMap<String, String>();
        for (Map.Entry<String, String> entry : values.tailMap(prefix, true).entrySet()) {
            if (!entry.getKey().startsWith(prefix)) {
                break;
            }
            family.put(entry.getKey().substring(prefix.length()), entry.getValue());
        }
        return family;
    }

    @Nullable String text(String key) {
        return values.get(key);
    }

    /// Returns the file or directory that the key names; null if the key is not set.
    ///
    /// A value that looks like a shell or Windows path is rejected. Taken literally, it would name
    /// a new directory below the working directory, and the member would start there without its
    /// data. If that directory exists, the member's data is there, and the value is accepted.
    ///
    /// @throws InvalidConfig if the path does not exist and cannot be what the user meant
    @Nullable Path path(String key) throws InvalidConfig {
        String value = values.get(key);
        return value == null || value.isEmpty() ? null : path(key, value);
    }

    /// Checks a path as [#path(String)] does.
    ///
    /// @param value of the key, with its placeholders replaced
    Path path(String key, String value) throws InvalidConfig {
        Path path;
        try {
            path = Path.of(value);
        } catch (InvalidPathException _) {
            throw InvalidConfig.of(key, value, "it must be the path of a file or directory");
        }
        String problem = PathCheck.problem(value, keysWithBackslash.contains(key));
        if (problem != null && !Files.exists(path)) {
            throw InvalidConfig.of(key, value, problem);
        }
        if (problem != null || PathCheck.isImplicitlyRelative(value)) {
            warn(key + "=" + value + " is " + path.toAbsolutePath().normalize());
        }
        return path;
    }

    String text(String key, String defaultValue) {
        return values.getOrDefault(key, defaultValue);
    }

    /// Returns the value as written in the file, or the key's default.
    String textOrDefault(String key) {
        String value = values.get(key);
        String defaultValue = value == null ? ConfigKeys.declaration(key).defaultValue() : value;
        if (defaultValue == null) {
            throw new IllegalArgumentException(key + " has no default");
        }
        return defaultValue;
    }

    /// Returns an integer, written in decimal or, with `0x`, in hexadecimal.
    int number(String key) throws InvalidConfig {
        return number(key, textOrDefault(key));
    }

    /// @param defaultValue for a key whose default is missing or depends on other keys
    int number(String key, int defaultValue) throws InvalidConfig {
        String value = values.get(key);
        return value == null ? defaultValue : number(key, value);
    }

    private static int number(String key, String value) throws InvalidConfig {
        if (ConfigKeys.declaration(key).values() instanceof ValidValues.IntRange range) {
            return number(key, value, value, range);
        }
        throw new IllegalArgumentException(key + " is not an integer");
    }

    double decimal(String key) throws InvalidConfig {
        if (!(ConfigKeys.declaration(key).values() instanceof ValidValues.Decimal valid)) {
            throw new IllegalArgumentException(key + " is not a number");
        }
        String value = textOrDefault(key);
        try {
            double number = Double.parseDouble(value);
            if (valid.accepts(number)) {
                return number;
            }
        } catch (NumberFormatException _) {
            // The error below covers this case.
        }
        throw InvalidConfig.of(key, value, "it must be " + valid.description());
    }

    /// @param value the whole value, for the message
    /// @param text the part of it that is the number
    static int number(String key, String value, String text, ValidValues.IntRange valid)
            throws InvalidConfig {
        try {
            int number =
                    text.startsWith("0x")
                            ? Integer.parseInt(text.substring(2), 16)
                            : Integer.parseInt(text);
            if (number >= valid.least() && number <= valid.most()) {
                return number;
            }
        } catch (NumberFormatException _) {
            // The error below covers this case, and numbers out of range.
        }
        throw InvalidConfig.of(key, value, "it must be " + valid.description());
    }

    /// Returns whether the key is on: `true`, or `yes` for keys that are `yes` or `no`.
    boolean isOn(String key) throws InvalidConfig {
        String word = word(key);
        return word.equals("true") || word.equals("yes");
    }

    /// Returns whether the key is `true`.
    ///
    /// @param defaultValue for a key whose default is missing or depends on other keys
    boolean isOn(String key, boolean defaultValue) throws InvalidConfig {
        return oneOf(key, "" + defaultValue, List.of("true", "false")).equals("true");
    }

    /// Returns one of the key's allowed values, in lowercase.
    String word(String key) throws InvalidConfig {
        if (ConfigKeys.declaration(key).values() instanceof ValidValues.OneOf valid) {
            return oneOf(key, textOrDefault(key), valid.words());
        }
        throw new IllegalArgumentException(key + " is not one of several words");
    }

    private String oneOf(String key, String defaultValue, List<String> words) throws InvalidConfig {
        String value = values.getOrDefault(key, defaultValue);
        String word = value.toLowerCase(Locale.ROOT);
        // ZooKeeper reads anything but "yes" as no. That is what "false" means, but not "true".
        if (word.equals("false") && words.contains("no")) {
            return "no";
        }
        if (!words.contains(word)) {
            throw InvalidConfig.of(key, value, "it must be " + String.join(" or ", words));
        }
        return word;
    }
}
