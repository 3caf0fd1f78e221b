package dev.ensemble.server.container;

import dev.ensemble.server.config.InvalidConfig;
import dev.ensemble.server.files.FileProblem;
import dev.ensemble.server.files.TextFile;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/// Environment variables, with a record of which were read, so that none is silently ignored.
public final class Variables {
    /// Variables that are read elsewhere, or irrelevant to a server.
    private static final Set<String> HARMLESS =
            Set.of(
                    "ZOO_LOG_LEVEL",
                    "ZOO_LOG4J_PROP",
                    "ZOO_LOG_DIR",
                    "ZOO_HC_TIMEOUT",
                    "ZOO_CLIENT_USER",
                    "ZOO_CLIENT_PASSWORD");

    /// The variables that Kubernetes defines for a Service named `zoo` or `zoo-SOMETHING`.
    private static final Pattern SERVICE_LINK =
            Pattern.compile(".*_(SERVICE_(HOST|PORT.*)|PORT_\\d+_(TCP|UDP).*)");

    private final Map<String, String> environment;
    private final Set<String> read = new HashSet<>(HARMLESS);

    public Variables(Map<String, String> environment) {
        this.environment = environment;
    }

    /// Returns a variable, or the content of the file that `NAME_FILE` names; null if it is empty.
    @Nullable String get(String name) throws InvalidConfig {
        read.addAll(List.of(name, name + "_FILE"));
        String file = environment.getOrDefault(name + "_FILE", "");
        try {
            String value =
                    file.isEmpty()
                            ? environment.getOrDefault(name, "")
                            : TextFile.read(Path.of(file));
            return value.isBlank() || isServiceLink(name) ? null : value.strip();
        } catch (IOException e) {
            throw new InvalidConfig("cannot read " + name + "_FILE: " + FileProblem.describe(e));
        }
    }

    String get(String name, String defaultValue) throws InvalidConfig {
        String value = get(name);
        return value == null ? defaultValue : value;
    }

    public boolean isOn(String name, boolean defaultValue) throws InvalidConfig {
        String value = get(name, String.valueOf(defaultValue));
        return switch (value.toLowerCase(Locale.ROOT)) {
            case "true", "yes", "1" -> true;
            case "false", "no", "0" -> false;
            default ->
                    throw new InvalidConfig(
                            "invalid "
                                    + name
                                    + " '"
                                    + value
                                    + "': expected true, false, yes or no");
        };
    }

    /// Splits a variable at whitespace and at each of `separators`.
    List<String> words(String name, String separators) throws InvalidConfig {
        return Pattern.compile("[\\s" + separators + "]+")
                .splitAsStream(get(name, ""))
                .filter(word -> !word.isEmpty())
                .toList();
    }

    /// Returns the names of the `ZOO_*` variables that are set and were not read, sorted.
    public List<String> unread() {
        return environment.keySet().stream()
                .filter(name -> name.startsWith("ZOO_") && !read.contains(name))
                .filter(name ->
                        !environment.getOrDefault(name, "").isBlank() && !isServiceLink(name))
                .sorted()
                .toList();
    }

    private boolean isServiceLink(String name) {
        return SERVICE_LINK.matcher(name).matches()
                || environment.getOrDefault(name, "").startsWith("tcp://");
    }
}
