package dev.ensemble.server.migrate;

import dev.ensemble.server.config.Config;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;

/// The running ZooKeeper server that uses a `dataDir`, as Linux shows it in `/proc`.
///
/// @param flags the options of its JVM, including those from the environment and from `@` files
/// @param dataLogDir as a path that this process can access
public record ZooKeeperProcess(long pid, List<String> flags, Path dataLogDir) {
    private static final Set<String> MAIN_CLASSES =
            Set.of(
                    "org.apache.zookeeper.server.quorum.QuorumPeerMain",
                    "org.apache.zookeeper.server.ZooKeeperServerMain");

    /// Returns null if no such process is visible to this user.
    public static @Nullable ZooKeeperProcess find(Path dataDir) {
        return ProcessHandle.allProcesses()
                .map(each -> inspect(each.pid(), dataDir))
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(null);
    }

    private static @Nullable ZooKeeperProcess inspect(long pid, Path dataDir) {
        Path proc = Path.of("/proc", Long.toString(pid));
        try {
            List<String> command = strings(proc.resolve("cmdline"));
            int main = command.size() - 2;
            if (main < 1 || !MAIN_CLASSES.contains(command.get(main))) {
                return null;
            }
            var file = new Properties();
            try (InputStream in = Files.newInputStream(resolve(proc, command.getLast()))) {
                file.load(in);
            }
            String data = file.getProperty("dataDir", "").strip();
            if (!Files.isSameFile(resolve(proc, data), dataDir)) {
                return null;
            }
            var flags = new ArrayList<>(variable(proc, "JAVA_TOOL_OPTIONS"));
            flags.addAll(variable(proc, "JDK_JAVA_OPTIONS"));
            for (String each : command.subList(1, main)) {
                flags.addAll(
                        each.startsWith("@")
                                ? words(
                                        Files.readString(resolve(proc, each.substring(1)))
                                                .replaceAll("(?m)^\\s*#.*", ""))
                                : List.of(each));
            }
            flags.addAll(variable(proc, "_JAVA_OPTIONS"));
            return new ZooKeeperProcess(
                    pid, flags, resolve(proc, file.getProperty("dataLogDir", data).strip()));
        } catch (IOException | IllegalArgumentException _) {
            return null; // The process has exited, or belongs to another user.
        }
    }

    /// Resolves a path as that process does. It may run in a container.
    private static Path resolve(Path proc, String path) {
        return path.startsWith("/")
                ? Path.of(proc + "/root" + path)
                : proc.resolve("cwd").resolve(path);
    }

    private static List<String> strings(Path file) throws IOException {
        return Pattern.compile("\0")
                .splitAsStream(new String(Files.readAllBytes(file), StandardCharsets.UTF_8))
                .toList();
    }

    private static List<String> variable(Path proc, String name) throws IOException {
        return strings(proc.resolve("environ")).stream()
                .filter(each -> each.startsWith(name + "="))
                .flatMap(each -> words(each.substring(name.length() + 1)).stream())
                .toList();
    }

    /// Splits options at whitespace outside quotes, and removes the quotes.
    public static List<String> words(String text) {
        return Pattern.compile("(?:[^\\s\"']++|\"[^\"]*\"|'[^']*')++")
                .matcher(text)
                .results()
                .map(each -> each.group().replaceAll("\"([^\"]*)\"|'([^']*)'", "$1$2"))
                .toList();
    }

    /// Returns the `-D` flags that are settings of a server, by name.
    public static Map<String, String> settings(List<String> flags) {
        var settings = new TreeMap<String, String>();
        for (String flag : flags) {
            int equals = flag.indexOf('=');
            if (flag.startsWith("-D")
                    && equals > 0
                    && Config.isServerOption(flag.substring(2, equals))) {
                settings.put(flag.substring(2, equals), flag.substring(equals + 1));
            }
        }
        return settings;
    }
}
