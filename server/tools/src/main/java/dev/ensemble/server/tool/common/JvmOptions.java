package dev.ensemble.server.tool.common;

import dev.ensemble.server.config.Config;

import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// JVM options with which ZooKeeper sets configuration keys: `-Dzookeeper.KEY=VALUE` and
/// `-Djute.maxbuffer=N`. Read from this JVM and from the variables that ZooKeeper's scripts use.
public final class JvmOptions {
    private static final List<String> VARIABLES = List.of("JVMFLAGS", "SERVER_JVMFLAGS");
    private static final Pattern OPTION = Pattern.compile("(?:^|\\s)-D([^=\\s]+)=(\\S*)");

    private JvmOptions() {}

    /// Returns the values by option name.
    public static Map<String, String> ofZooKeeper() {
        var options = new TreeMap<String, String>();
        for (String variable : VARIABLES) {
            add(options, System.getenv(variable));
        }
        System.getProperties().forEach((name, value) -> options.put("" + name, "" + value));
        options.keySet().removeIf(name -> !Config.isServerOption(name));
        return options;
    }

    /// Returns a warning for each of ZooKeeper's and Kafka's variables whose options are not in
    /// effect.
    ///
    /// @param inEffect the options of this JVM, asked for only if such a variable is set
    public static List<String> ignored(
            Map<String, String> environment, Supplier<List<String>> inEffect) {
        var warnings = new ArrayList<String>();
        for (String variable :
                List.of(
                        "JVMFLAGS",
                        "SERVER_JVMFLAGS",
                        "ZK_SERVER_HEAP",
                        "KAFKA_HEAP_OPTS",
                        "KAFKA_OPTS")) {
            String value = environment.getOrDefault(variable, "").strip();
            if (value.isEmpty()) {
                continue;
            }
            List<String> lost =
                    Stream.of(
                                    (variable.equals("ZK_SERVER_HEAP")
                                                    ? "-Xmx" + value + "m"
                                                    : value)
                                            .split("\\s+"))
                            .filter(flag -> !VARIABLES.contains(variable) || !isReadHere(flag))
                            .filter(flag -> !inEffect.get().contains(flag))
                            .map(flag -> flag.split("=", -1)[0]) // The value may be a password.
                            .toList();
            if (!lost.isEmpty()) {
                warnings.add(
                        variable
                                + " is not passed to the JVM, so "
                                + String.join(" ", lost)
                                + " has no effect: use ENSEMBLE_JAVA_OPTS, or JDK_JAVA_OPTIONS in a"
                                + " container");
            }
        }
        return warnings;
    }

    /// Logs the warnings of [#ignored] for this process.
    public static void warnAboutIgnored() {
        ignored(System.getenv(), () -> ManagementFactory.getRuntimeMXBean().getInputArguments())
                .forEach(LoggerFactory.getLogger(JvmOptions.class)::warn);
    }

    private static boolean isReadHere(String flag) {
        Matcher option = OPTION.matcher(flag);
        return flag.startsWith("-Dzookeeper.")
                || (option.matches() && Config.isServerOption(option.group(1)));
    }

    /// Adds the options of a command line.
    public static void add(Map<String, String> options, @Nullable String flags) {
        Matcher option = OPTION.matcher(flags == null ? "" : flags);
        while (option.find()) {
            options.put(option.group(1), option.group(2));
        }
    }
}
