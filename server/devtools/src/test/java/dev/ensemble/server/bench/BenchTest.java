package dev.ensemble.server.bench;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.bench.cluster.Testbed;
import dev.ensemble.server.tool.CommandRun;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

import picocli.CommandLine;

import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/// The subcommands of `ensemble bench`, as far as they run without servers.
final class BenchTest {
    @TempDir Path directory;

    static Set<String> benchmarks() {
        return new CommandLine(new Bench()).getSubcommands().keySet();
    }

    @ParameterizedTest
    @MethodSource("benchmarks")
    void everyBenchmarkHasHelpAndIsDocumented(String name) throws IOException {
        CommandRun help = CommandRun.of("bench", name, "--help");
        assertEquals(0, help.code());
        assertTrue(help.output().startsWith("Usage: ensemble bench " + name), help.output());
        String page = Files.readString(Path.of("../../docs/dev/testing.md"));
        assertTrue(
                page.contains("ensemble bench " + name), name + " is not in docs/dev/testing.md");
    }

    /// `ensemble` builds all its commands at each start, even where these libraries are missing.
    @Test
    void commandsLoadWithoutTheLibrariesThatAreNotShipped() throws Exception {
        List<URL> shipped = new ArrayList<>();
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
            if (!entry.matches(".*/(zookeeper|curator|jmh)-[^/]*\\.jar")) {
                shipped.add(Path.of(entry).toUri().toURL());
            }
        }
        try (var loader =
                new URLClassLoader(
                        shipped.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
            assertEquals(null, loader.getResource("org/apache/zookeeper/ZooKeeper.class"));
            Object bench = loader.loadClass(Bench.class.getName()).getConstructor().newInstance();
            Class<?> parser = loader.loadClass(CommandLine.class.getName());
            Object line = parser.getConstructor(Object.class).newInstance(bench);
            assertEquals(
                    benchmarks(),
                    ((Map<?, ?>) parser.getMethod("getSubcommands").invoke(line)).keySet());
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            textBlock =
                    """
                    failover --kills -1 | invalid --kills '-1': expected 0 to 10000
                    failover --alone --other MISSING | --alone and --other exclude each other
                    partitions --rounds 0 | invalid --rounds '0': expected 1 to 1000
                    partitions --shapes ring | quorum-loss
                    busy-machine --cores 0 | invalid --cores '0.0': expected 0.01 to 1024
                    fair-shares --seconds 0 | invalid --seconds '0': expected 1 to 3600
                    sessions --expiring 5,0 | invalid --expiring '0': expected 1 to 500000
                    compare --dir MISSING | invalid --dir 'MISSING': no such directory
                    compare --rows idle,slow | invalid --rows 'slow': expected all, or some of
                    compare --rows join | --rows join needs --round-trip
                    compare --heap 64 | invalid --heap '64': expected 128 to 16384
                    sizing --rounds 0 | invalid --rounds '0': expected 1 to 1000
                    compare --round-trip 0 | invalid --round-trip '0': expected 1 to 500
                    build MISSING | invalid OTHER 'MISSING': expected a checkout
                    store MISSING | MISSING: the directory does not exist
                    tree --include nothing | invalid --include 'nothing': no benchmark method
                    """)
    void invalidArgumentsAreNamed(String arguments, String message) {
        String missing = directory.resolve("missing").toString();
        CommandRun run =
                CommandRun.of(("bench " + arguments.replace("MISSING", missing)).split(" "));
        assertEquals(2, run.code(), run.output());
        assertTrue(run.output().contains(message.replace("MISSING", missing)), run.output());
    }

    @Test
    void aBenchmarkLeavesNoFilesBehind() throws IOException {
        CommandRun run =
                CommandRun.of("bench", "import", "--znodes", "1000", "--dir", "" + directory);
        assertEquals(0, run.code(), run.output());
        assertTrue(run.output().contains("znodes/s"), run.output());
        try (Stream<Path> files = Files.list(directory)) {
            assertEquals(List.of(), files.toList());
        }
    }

    @Test
    void aTestbedKillsItsProcesses() throws Exception {
        Process process;
        try (var testbed = new Testbed(directory, null, List::of)) {
            process = testbed.start(new ProcessBuilder("sleep", "3600"));
        }
        assertTrue(process.waitFor(5, TimeUnit.MINUTES));
    }
}
