package dev.ensemble.server.mirror;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

import java.util.List;

final class MirrorTlsTest {
    /// A pod's certificate often has its full name, and the mirror was given a shorter one.
    @Test
    void hostsHaveTheNamesThatTheResolverTries() {
        String resolver =
                "search elsewhere\nnameserver 10.0.0.1\nsearch shop.svc.local svc.local\n";
        assertEquals(
                List.of("zk-0.zk", "zk-0.zk.shop.svc.local", "zk-0.zk.svc.local"),
                MirrorTls.fullNames("zk-0.zk", resolver));
        assertEquals(List.of("zk-1"), MirrorTls.fullNames("zk-1", "nameserver 10.0.0.1"));
    }
}
