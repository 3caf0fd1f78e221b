package dev.ensemble.server.bench.cluster;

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

    /// Returns the path of a program of this JDK, such as `jcmd`.
    public static String tool(String name) {
        return Path.of(System.getProperty("java.home"), "bin", name).toString();
    }

    /// Returns the command that runs a class with `jars` in front of this JVM's class path.
    public static List<String> command(List<String> options, List<Path> jars, String mainClass) {
        String classPath =
                Stream.concat(
                                jars.stream().map(Path::toString),
                                Stream.of(System.getProperty("java.class.path")))
                        .collect(Collectors.joining(File.pathSeparator));
        List<String> command = new ArrayList<>(List.of(tool("java")));
        command.addAll(options);
        command.addAll(List.of("-cp", classPath, mainClass));
        return command;
    }

    /// Returns the command `ensemble` without a launcher.
    public static List<String> ensemble(List<String> options, List<Path> jars) {
        List<String> all = new ArrayList<>(List.of("--enable-native-access=ALL-UNNAMED"));
        all.addAll(options);
        return command(all, jars, Main.class.getName());
    }
}
