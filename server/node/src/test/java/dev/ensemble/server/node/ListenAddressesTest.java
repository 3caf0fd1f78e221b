package dev.ensemble.server.node;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.ensemble.server.config.Config;

import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.OptionalInt;

final class ListenAddressesTest {
    @TempDir Path directory;

    @ParameterizedTest
    @CsvSource({
        "127.0.1.1, zk2, false, true",
        "127.0.1.1, zk2, true, false",
        "localhost, 127.0.0.2, false, false",
        "192.0.2.1, zk2, false, false"
    })
    void warnsIfOnlyThisMemberIsOnLoopback(
            String own, String other, boolean listensOnAll, boolean warns) throws Exception {
        Path file = directory.resolve("zoo.cfg");
        Files.writeString(
                file,
                """
                dataDir=%s
                clientPort=2181
                initLimit=10
                syncLimit=5
                quorumListenOnAllIPs=%s
                server.1=%s:2888:3888
                server.2=%s:2888:3888
                """
                        .formatted(directory, listensOnAll, own, other));
        assertEquals(
                warns,
                ListenAddresses.loopbackWarning(Config.load(file, OptionalInt.of(1))).isPresent());
    }
}
