package dev.ensemble.server.mirror;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

final class ZooKeeperClientsTest {
    @Test
    void watchesComeFromMntrIfItIsAllowed() {
        assertEquals(1500, ZooKeeperClients.watches("zk_znode_count\t7\nzk_watch_count\t1500\n"));
        assertEquals(
                -1,
                ZooKeeperClients.watches(
                        "mntr is not executed because it is not in the whitelist.\n"));
    }
}
