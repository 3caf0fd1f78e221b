package dev.ensemble.server.bench.cluster;

import dev.ensemble.server.testkit.Processes;
import dev.ensemble.server.tool.Main;

import java.io.File;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Commands that start another JVM like this one.
public final class Jvm {
    private Jvm() {}

    /// Returns the command that runs a class with `jars` in front of this JVM's class path.
    public static List<String> command(
            List<String> options, List<Path> jars, String mainClass, String... arguments) {
        String classPath =
                Stream.concat(
                                jars.stream().map(Path::toString),
                                Stream.of(System.getProperty("java.class.path")))
                        .collect(Collectors.joining(File.pathSeparator));
        return Processes.java(options, classPath, mainClass, arguments);
    }

    /// Returns the command `ensemble` without a launcher.
    public static List<String> ensemble(List<String> options, List<Path> jars) {
        List<String> all = new ArrayList<>(List.of("--enable-native-access=ALL-UNNAMED"));
        all.addAll(options);
        return command(all, jars, Main.class.getName());
    }
}
