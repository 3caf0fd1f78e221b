package dev.ensemble.server.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;

/// How running members and tools read the `server.N` lines.
final class MemberLinesTest {
    // No machine has one of these addresses.
    private static final String ONE = "server.1=233.252.0.1:2888:3888;2181\n";
    private static final String TWO = "server.2=233.252.0.2:2888:3888;2181\n";
    private static final String THREE = "server.3=233.252.0.3:2888:3888;2181\n";

    @TempDir private Path dir = Path.of("");

    private String text(String lines) {
        return "dataDir=" + dir + "\ninitLimit=5\nsyncLimit=2\n" + lines;
    }

    private Path file(String lines) throws IOException {
        return Files.writeString(dir.resolve("zoo.cfg"), text(lines));
    }

    private static Set<Integer> ids(ConfigParser.Reloaded reloaded) {
        return reloaded.inForce().membership().declared().members().keySet();
    }

    @Test
    void reloadReadsTheLinesEvenIfAKeyThatNeedsARestartIsInvalid() throws Exception {
        Config running = Config.load(file(ONE + TWO), OptionalInt.of(1));
        var reloaded =
                ConfigParser.reload(
                        running,
                        text(ONE + TWO + THREE + "sslQuorum=true\nensembleId=other"),
                        null);
        assertEquals(Set.of(1, 2, 3), ids(reloaded));
        assertEquals("", reloaded.inForce().membership().declared().id());
        assertEquals(List.of(), reloaded.warnings());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"", ONE, TWO + THREE, ONE + "server.2=233.252.", ONE + TWO + "group.1=7"})
    void unusableLinesLeaveThePreviousOnes(String lines) throws Exception {
        Config running = Config.load(file(ONE + TWO + THREE), OptionalInt.of(1));
        var reloaded = ConfigParser.reload(running, text("maxCnxns=7\n" + lines), null);
        assertEquals(running.membership(), reloaded.inForce().membership());
        assertEquals(7, reloaded.inForce().clients().port().maxConnections());
        assertTrue(
                reloaded.warnings()
                        .getLast()
                        .startsWith("the changed server.N lines are ignored: "));
    }

    @Test
    void standaloneServerReportsThatNewLinesNeedARestart() throws Exception {
        Config running = Config.load(file("clientPort=2181"), OptionalInt.empty());
        assertEquals(
                List.of(),
                ConfigParser.reload(running, text("clientPort=2181\n"), null).warnings());
        var reloaded = ConfigParser.reload(running, text(ONE + TWO + THREE), null);
        assertEquals(running.membership(), reloaded.inForce().membership());
        assertTrue(reloaded.warnings().getLast().endsWith("reads them only at startup"));
    }

    @Test
    void reloadReadsTheDynamicConfigFile() throws Exception {
        String lines = "dynamicConfigFile=" + Files.writeString(dir.resolve("members"), ONE + TWO);
        Config running = Config.load(file(lines), OptionalInt.of(1));
        assertEquals(
                Set.of(1, 2, 3), ids(ConfigParser.reload(running, text(lines), ONE + TWO + THREE)));
        assertEquals(Set.of(1, 2), ids(ConfigParser.reload(running, text(lines), null)));
    }

    private PartialConfig partial(String lines) throws IOException, InvalidConfig {
        return PartialConfig.read(file(lines), OptionalInt.empty(), Map.of());
    }

    @Test
    void toolsNeedNeitherTheIdNorOtherKeys() throws Exception {
        PartialConfig config = partial(ONE + TWO + THREE + "sslQuorum=true\ntickTime=x");
        assertEquals("0.0.0.0:2181", "" + config.clientPort());
        assertEquals(Set.of(1, 2, 3), config.membership().declared().voters());
        assertEquals(dir, config.dataDir());
    }

    @Test
    void toolsRejectLinesThatOmitTheKnownMember() throws Exception {
        Files.writeString(dir.resolve("myid"), "3");
        assertThrows(InvalidConfig.class, partial(ONE + TWO)::membership);
        assertEquals(Set.of(1, 3), partial(ONE + THREE).membership().declared().voters());
    }

    @Test
    void toolsFindTheMemberOnThisMachineIfTheLinesDiffer() throws Exception {
        assertEquals(
                "0.0.0.0:2183",
                "" + partial(ONE + TWO + "server.3=127.0.0.1:2888:3888;2183").clientPort());
        PartialConfig ambiguous =
                partial("server.1=127.0.0.1:1:2;2181\nserver.2=127.0.0.1:3:4;2182");
        String message = "" + assertThrows(InvalidConfig.class, ambiguous::clientPort).getMessage();
        assertTrue(message.startsWith("myid is not set: give --myid"), message);
        Files.writeString(dir.resolve("myid"), "2");
        assertEquals("0.0.0.0:2182", "" + ambiguous.clientPort());
    }
}
