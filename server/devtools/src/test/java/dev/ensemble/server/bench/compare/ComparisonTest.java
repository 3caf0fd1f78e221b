package dev.ensemble.server.bench.compare;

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
    void jarsAreFetchedOnce(@TempDir Path directory) throws Exception {
        List<Path> jars = Library.ZOOKEEPER.fetch(localRepository(), directory);
        assertEquals(5, jars.size());
        assertEquals(jars, Library.ZOOKEEPER.fetch(URI.create("file:/nowhere"), directory));
        Files.writeString(jars.getFirst(), "damaged");
        String says = rejection(URI.create("file:/nowhere"), directory);
        assertTrue(says.startsWith("cannot fetch file:/nowhere/org/apache/zookeeper/"), says);
        assertTrue(says.contains("--repository"), says);
    }

    /// The versions that benchmarks download are those that they are compiled against.
    @Test
    void downloadedJarsAreThoseOfTheBuild(@TempDir Path directory) throws Exception {
        for (Library library : Library.values()) {
            for (Path jar : library.fetch(localRepository(), directory)) {
                String name = jar.getFileName().toString();
                assertTrue(System.getProperty("java.class.path").contains(name), name);
            }
        }
    }

    @Test
    void aJarWithAnotherChecksumIsRejected(@TempDir Path directory) throws Exception {
        Path repository = directory.resolve("repository");
        Path jar = repository.resolve("org/apache/zookeeper/zookeeper/3.9.5/zookeeper-3.9.5.jar");
        Files.createDirectories(jar.resolve(".."));
        Files.writeString(jar, "something else");
        String says =
                rejection(
                        URI.create(repository.toUri().toString().replaceAll("/$", "")),
                        directory.resolve("jars"));
        assertTrue(says.contains("has the SHA-256 "), says);
    }

    private static String rejection(URI repository, Path directory) {
        return ""
                + assertThrows(
                                IOException.class,
                                () -> Library.ZOOKEEPER.fetch(repository, directory))
                        .getMessage();
    }

    @Test
    void theRatioIsTheMedianOfTheRounds() {
        Result result =
                Result.of(
                        "writes",
                        true,
                        List.of(300.0, 100.0, 1000.0),
                        List.of(100.0, 100.0, 200.0));
        assertEquals(
                "| writes | 300 | 100 | **3.00** | 1.00 to 5.00 |",
                new ComparisonTable(false, null).row(result));
    }

    private static Result result(String name, boolean isMoreBetter, double ours, double theirs) {
        return Result.of(name, isMoreBetter, List.of(ours), List.of(theirs));
    }

    @Test
    void etcdHasTheLastColumnAndRemarksFollowTheirValues() {
        var table = new ComparisonTable(true, "etcd 3.5.0");
        assertEquals(
                """
                | | Ensemble | ZooKeeper 3.9.5 | Ratio | lowest to highest | Physical limit | etcd 3.5.0 |
                | --- | --- | --- | --- | --- | --- | --- |\
                """,
                table.head());
        assertEquals(
                "| rate | 400 | 200 | **2.00** | 2.00 to 2.00 | | 100 |",
                table.row(result("rate", true, 400, 200).withEtcd(100)));
        var ours = new Result.Figure(3000, "then rejects more");
        var theirs = new Result.Figure(1000, "then exits");
        assertEquals(
                "| most | 3,000, then rejects more | 1,000, then exits | **3.00** | 3.00 to 3.00 |"
                        + " | |",
                table.row(Result.of("most", true, ours, theirs)));
    }

    @Test
    void theChartHasTheBetterValueOnTheRight() {
        String svg =
                ComparisonChart.svg(
                        List.of(result("rate", true, 4, 1), result("time", false, 2, 1)));
        assertEquals(List.of("530 120", "470 60"), bars(svg), svg);
    }

    @Test
    void limitIsAColumnAndAMark() {
        var result = result("write", false, 34, 68).withLimit(17);
        assertEquals(
                "| write | 34.0 | 68.0 | **0.50** | 0.50 to 0.50 | 17.0 |",
                new ComparisonTable(true, null).row(result));
        String svg = ComparisonChart.svg(List.of(result));
        assertTrue(svg.contains("<path class=\"limit\" d=\"M650 "), svg);
    }

    /// Returns left end and width of each bar.
    private static List<String> bars(String svg) {
        return Pattern.compile("<rect x=\"(\\d+)\" y=\"\\d+\" width=\"(\\d+)\"")
                .matcher(svg)
                .results()
                .map(bar -> bar.group(1) + " " + bar.group(2))
                .toList();
    }
}
