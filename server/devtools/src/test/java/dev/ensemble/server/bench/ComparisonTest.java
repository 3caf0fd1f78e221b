package dev.ensemble.server.bench;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.bench.cluster.Library;

import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

final class ComparisonTest {
    /// The local Maven repository, from which the tests' own ZooKeeper comes.
    private static URI localRepository() throws Exception {
        String jar =
                ZooKeeper.class
                        .getProtectionDomain()
                        .getCodeSource()
                        .getLocation()
                        .toURI()
                        .toString();
        return URI.create(jar.substring(0, jar.indexOf("/org/apache/zookeeper/")));
    }

    @Test
    void jarsAreFetchedOnce(@TempDir Path folder) throws Exception {
        List<Path> jars = Library.ZOOKEEPER.fetch(localRepository(), folder);
        assertEquals(5, jars.size());
        assertEquals(jars, Library.ZOOKEEPER.fetch(URI.create("file:/nowhere"), folder));
        Files.writeString(jars.getFirst(), "damaged");
        String says = refusal(URI.create("file:/nowhere"), folder);
        assertTrue(says.startsWith("cannot fetch file:/nowhere/org/apache/zookeeper/"), says);
        assertTrue(says.contains("--repository"), says);
    }

    /// The versions that benchmarks download are those that they are compiled against.
    @Test
    void downloadedJarsAreThoseOfTheBuild(@TempDir Path folder) throws Exception {
        for (Library library : Library.values()) {
            for (Path jar : library.fetch(localRepository(), folder)) {
                String name = jar.getFileName().toString();
                assertTrue(System.getProperty("java.class.path").contains(name), name);
            }
        }
    }

    @Test
    void aJarWithAnotherChecksumIsRefused(@TempDir Path folder) throws Exception {
        Path repository = folder.resolve("repository");
        Path jar = repository.resolve("org/apache/zookeeper/zookeeper/3.9.5/zookeeper-3.9.5.jar");
        Files.createDirectories(jar.resolve(".."));
        Files.writeString(jar, "something else");
        String says =
                refusal(
                        URI.create(repository.toUri().toString().replaceAll("/$", "")),
                        folder.resolve("jars"));
        assertTrue(says.contains("has the SHA-256 "), says);
    }

    private static String refusal(URI repository, Path folder) {
        return ""
                + assertThrows(IOException.class, () -> Library.ZOOKEEPER.fetch(repository, folder))
                        .getMessage();
    }

    @Test
    void theRatioIsTheMedianOfTheRounds() {
        Comparison.Result result =
                Comparison.result(
                        "writes",
                        true,
                        List.of(300.0, 100.0, 1000.0),
                        List.of(100.0, 100.0, 200.0));
        assertEquals(new Comparison.Result("writes", true, 300, 100, 3, 1, 5), result);
        assertEquals("| writes | 300 | 100 | **3.00** | 1.00 to 5.00 |", Comparison.row(result));
    }

    @Test
    void theChartHasTheBetterValueOnTheRight() {
        String svg =
                ComparisonChart.svg(
                        List.of(
                                new Comparison.Result("rate", true, 4, 1, 4, 4, 4),
                                new Comparison.Result("time", false, 2, 1, 2, 2, 2)));
        assertEquals(List.of("530 120", "470 60"), bars(svg), svg);
    }

    @Test
    void limitIsAColumnAndAMark() {
        var result = new Comparison.Result("write", false, 34, 68, 0.5, 0.5, 0.5).withLimit(17);
        assertEquals(
                "| write | 34.0 | 68.0 | **0.50** | 0.50 to 0.50 | 17.0 |",
                Comparison.rowWithLimit(result));
        String svg = ComparisonChart.svg(List.of(result));
        assertTrue(svg.contains("<path class=\"limit\" d=\"M650 "), svg);
    }

    /// {@return left end and width of each bar}
    private static List<String> bars(String svg) {
        return Pattern.compile("<rect x=\"(\\d+)\" y=\"\\d+\" width=\"(\\d+)\"")
                .matcher(svg)
                .results()
                .map(bar -> bar.group(1) + " " + bar.group(2))
                .toList();
    }
}
