package dev.ensemble.server.it;

import dev.ensemble.server.testkit.Processes;
import dev.ensemble.server.testkit.Repository;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.jar.JarFile;
import java.util.jar.JarOutputStream;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;

/// The JVM in which tests run this server's programs: its options, its class path, and an AOT
/// cache.
///
/// Tests start more than a hundred members, and the cache saves more than half of the CPU time that
/// a member needs to start serving. The first process of a build creates the cache, in
/// `server/it/target/jvm`.
public final class ServerJvm {
    /// The options of a member in a pod: the collector, and the exit on `OutOfMemoryError`.
    private static final List<Path> OPTION_FILES =
            List.of(
                    Repository.file("release/common.options"),
                    Repository.file("server/member.options"));

    /// Options for processes that live for seconds: little is compiled, and the heap is small.
    private static final List<String> SHORT_RUN =
            List.of(
                    "-XX:TieredStopAtLevel=1",
                    "-Xmx256m",
                    "-Dzookeeper.failoverWarmup=false",
                    "-Dlogback.configurationFile=");

    private static final String TRAINING = "dev.ensemble.server.tool.Training";

    private static final Path TEST_CLASSES =
            Path.of(ServerJvm.class.getProtectionDomain().getCodeSource().getLocation().getPath());

    private static final Build THIS_BUILD = prepare();

    /// @param classPath without the tests
    /// @param cache options with which the JVM uses the cache
    private record Build(String classPath, List<String> cache) {}

    private ServerJvm() {}

    /// Returns the command that runs a program of this server or of its tests.
    ///
    /// @param options additional JVM options, which override the defaults
    public static List<String> command(List<String> options, String program, String... arguments) {
        List<String> all = new ArrayList<>(THIS_BUILD.cache());
        all.addAll(options);
        return java(
                all,
                THIS_BUILD.classPath() + File.pathSeparator + TEST_CLASSES,
                program,
                arguments);
    }

    /// Returns the command that runs a program of another build of this server.
    ///
    /// @param classes class path of that build; its libraries are those of this build
    public static List<String> commandOf(
            String classes, List<String> options, String program, String... arguments) {
        // Use that build's own file, since this build's default log would use that build's classes.
        List<String> all = new ArrayList<>(List.of("-Dlogback.configurationFile=logback.xml"));
        all.addAll(options);
        return java(all, classes + File.pathSeparator + THIS_BUILD.classPath(), program, arguments);
    }

    private static List<String> java(
            List<String> options, String classPath, String program, String... arguments) {
        List<String> all = new ArrayList<>();
        OPTION_FILES.forEach(file -> all.add("@" + file));
        all.addAll(SHORT_RUN);
        all.addAll(options);
        return Processes.java(all, classPath, program, arguments);
    }

    private static Build prepare() {
        try {
            List<Path> entries =
                    Stream.of(System.getProperty("java.class.path").split(File.pathSeparator, -1))
                            .filter(entry -> !entry.isEmpty())
                            .map(entry -> Path.of(entry).toAbsolutePath())
                            .filter(entry -> Files.exists(entry) && !entry.equals(TEST_CLASSES))
                            .toList();
            Path directory =
                    AotCache.directory(
                            "jvm",
                            identity(entries),
                            files -> unpack(entries, files),
                            finished -> train(finished, classPath(entries, finished)));
            List<String> options = new ArrayList<>();
            options.add("-Djava.library.path=" + directory);
            options.addAll(AotCache.options(directory));
            return new Build(classPath(entries, directory), options);
        } catch (IOException | InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    private static String classPath(List<Path> entries, Path directory) {
        return entries.stream()
                .map(entry -> jarOf(entry, directory).toString())
                .collect(Collectors.joining(File.pathSeparator));
    }

    /// Returns a fingerprint of the JVM, its options and all classes.
    private static String identity(List<Path> entries) throws IOException {
        var text = new StringBuilder().append(Runtime.version()).append(SHORT_RUN);
        for (Path file : OPTION_FILES) {
            text.append(Files.readString(file));
        }
        for (Path entry : entries) {
            try (Stream<Path> files = Files.walk(entry)) {
                for (Path file : files.filter(Files::isRegularFile).sorted().toList()) {
                    text.append(file)
                            .append(Files.size(file))
                            .append(Files.getLastModifiedTime(file));
                }
            }
        }
        return UUID.nameUUIDFromBytes(text.toString().getBytes(StandardCharsets.UTF_8)).toString();
    }

    /// Returns the class path entry, or the jar that replaces a directory. The JVM caches only
    /// classes that come from jars.
    private static Path jarOf(Path entry, Path directory) {
        return Files.isDirectory(entry)
                ? directory.resolve(Integer.toHexString(entry.hashCode()) + ".jar")
                : entry;
    }

    private static void unpack(List<Path> entries, Path directory) throws IOException {
        for (Path entry : entries) {
            if (Files.isDirectory(entry)) {
                jar(entry, jarOf(entry, directory));
            } else if (entry.getFileName().toString().startsWith("rocksdbjni")) {
                unpackLibrary(entry, directory);
            }
        }
    }

    private static void jar(Path classes, Path jar) throws IOException {
        try (var out = new JarOutputStream(Files.newOutputStream(jar));
                Stream<Path> files = Files.walk(classes)) {
            for (Path file : files.filter(Files::isRegularFile).sorted().toList()) {
                out.putNextEntry(new ZipEntry(classes.relativize(file).toString()));
                Files.copy(file, out);
            }
        }
    }

    /// Unpacks RocksDB's native library once, instead of in each process.
    private static void unpackLibrary(Path jar, Path directory) throws IOException {
        String name =
                "librocksdbjni-linux"
                        + (System.getProperty("os.arch").equals("aarch64") ? "-aarch64" : "64")
                        + ".so";
        try (var content = new JarFile(jar.toFile());
                InputStream in = content.getInputStream(content.getJarEntry(name))) {
            Files.copy(in, directory.resolve(name));
        }
    }

    private static void train(Path directory, String classPath)
            throws IOException, InterruptedException {
        List<String> options =
                List.of("-Djava.library.path=" + directory, AotCache.output(directory));
        AotCache.train(directory, java(options, classPath, TRAINING), _ -> {});
    }
}
