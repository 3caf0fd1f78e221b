package dev.ensemble.server.mirror;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.config.Config;
import dev.ensemble.server.node.ServerNode;
import dev.ensemble.server.process.ExitCode;
import dev.ensemble.server.testkit.FreePorts;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalInt;

@Timeout(600)
final class EmbeddedMirrorTest {
    @TempDir Path directory;

    private Config config(String name, int port) throws Exception {
        return Config.load(
                Files.writeString(
                        directory.resolve(name + ".cfg"),
                        "dataDir=%s\nclientPort=%d\nclientPortAddress=127.0.0.1\nadmin.enableServer=false\n"
                                .formatted(directory.resolve(name), port)),
                OptionalInt.empty());
    }

    @Test
    void aFailedMirrorIsNoticedAndReleasesItsClientPort() throws Exception {
        int port = FreePorts.take();
        Config config = config("mirror", port);
        try (var leader = new ScriptedLeader()) {
            MirrorNode node =
                    MirrorNode.start(
                            config,
                            List.of(
                                    new MirrorSource(
                                            "127.0.0.1",
                                            leader.quorumPort(),
                                            leader.clientPort())));
            try (var mirror = new EmbeddedMirror(config, node)) {
                assertTrue(mirror.hasClientPorts());
                assertFalse(mirror.hasFailed());

                node.ended().complete(ExitCode.UNEXPECTED_ERROR);

                assertTrue(mirror.hasFailed());
            }
        }
        ServerNode.start(config("member", port)).close();
    }
}
