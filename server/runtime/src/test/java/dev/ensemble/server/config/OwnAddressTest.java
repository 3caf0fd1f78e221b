package dev.ensemble.server.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.model.Declaration;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;

/// The host that replaces `0.0.0.0` in a member's own line.
final class OwnAddressTest {
    @TempDir Path directory;

    private static @Nullable String find(Map<String, String> dns) {
        return OwnAddress.find(
                List.of("0.0.0.0", "zk2.example.test", "zk3.example.test"),
                "box1.internal",
                host -> {
                    String address = dns.get(host);
                    if (address == null) {
                        throw new UnknownHostException(host);
                    }
                    return InetAddress.ofLiteral(address);
                });
    }

    @Test
    void aNameIsUsedOnlyIfItLeadsToThisMachine() {
        assertEquals("box1.example.test", find(Map.of("box1.example.test", "127.0.0.1")));
        assertEquals("127.0.0.1", find(Map.of("zk3.example.test", "127.0.0.1")));
        assertNull(find(Map.of("box1.example.test", "192.0.2.77")));
    }

    private Declaration declaration(int myid, String first, String second, String third)
            throws Exception {
        Path file =
                Files.writeString(
                        directory.resolve("zoo.cfg"),
                        "dataDir=/d\nclientPort=1\ninitLimit=5\nsyncLimit=2\nserver.1=%s:3888\nserver.2=%s:3889\nserver.3=%s:3890\n"
                                .formatted(first, second, third));
        return Config.load(file, OptionalInt.of(myid)).membership().declaration();
    }

    @Test
    void filesAgreeUnlessTheyNameDifferentMembers() throws Exception {
        Declaration one = declaration(1, "0.0.0.0:1", "127.0.0.2:2", "127.0.0.3:3");

        assertTrue(one.agreesWith(declaration(2, "zk1:1", "127.0.0.2:2", "127.0.0.3:3")));
        assertTrue(one.agreesWith(declaration(2, "127.0.0.9:1", "0.0.0.0:2", "127.0.0.3:3")));
        assertFalse(one.agreesWith(declaration(2, "127.0.0.9:1", "0.0.0.0:2", "127.0.0.4:3")));
        assertFalse(one.agreesWith(declaration(2, "127.0.0.9:7", "0.0.0.0:2", "127.0.0.3:3")));
        assertFalse(Declaration.UNKNOWN.agreesWith(Declaration.UNKNOWN));
    }
}
