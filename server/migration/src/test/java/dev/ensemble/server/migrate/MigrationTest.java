package dev.ensemble.server.migrate;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.config.Config;
import dev.ensemble.server.mirror.EmbeddedMirror;
import dev.ensemble.server.mirror.FailedMirror;
import dev.ensemble.server.node.MigrationState.Phase;
import dev.ensemble.server.process.StartFailure;
import dev.ensemble.server.testkit.FreePorts;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.OptionalInt;

@Timeout(600)
final class MigrationTest {
    @TempDir Path directory;

    @Test
    void aFailedMirrorAbortsTheMigrationBeforeZooKeeperIsStopped() throws Exception {
        int[] ports = FreePorts.take(5);
        Path file =
                Files.writeString(
                        directory.resolve("zoo.cfg"),
                        """
                        dataDir=%s
                        initLimit=5
                        syncLimit=2
                        clientPort=%d
                        clientPortAddress=127.0.0.1
                        admin.enableServer=false
                        server.1=127.0.0.1:%d:%d
                        server.2=127.0.0.1:%d:%d
                        """
                                .formatted(
                                        directory, ports[0], ports[1], ports[2], ports[3],
                                        ports[4]));
        Config config = Config.load(file, OptionalInt.of(1));
        var host = new Host(config, System.out);
        host.enter(Phase.VERIFIED);
        Path stopped = directory.resolve("stopped");
        var migration = new Migration(host, "touch '" + stopped + "'", false);

        try (EmbeddedMirror mirror = FailedMirror.start(config)) {
            StartFailure failure =
                    assertThrows(StartFailure.class, () -> migration.replaceInEnsemble(mirror));

            assertTrue(("" + failure.getMessage()).startsWith("the mirror has failed"));
        }
        assertFalse(Files.exists(stopped));
    }
}
