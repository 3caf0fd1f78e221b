package dev.ensemble.server.behavior;

import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.data.ACL;
import org.apache.zookeeper.data.Id;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

final class TestAcls {
    static final List<ACL> OPEN = ZooDefs.Ids.OPEN_ACL_UNSAFE;

    /// Digest of the user `u` with the password `p`.
    static final String U = "u:Jq7wMyA/w2Vd5WIDAKdu4OIIFEQ=";

    /// Digest of the user `super` with the password `test`.
    static final String SUPER_DIGEST = "D/InIHSb7yEEbrWz8b9l71RjZJU=";

    private TestAcls() {}

    static List<ACL> of(int perms, String scheme, String id) {
        // ZooKeeper's client calls `contains(null)` on it, which an immutable list does not allow.
        return new ArrayList<>(List.of(new ACL(perms, new Id(scheme, id))));
    }

    static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
