package dev.ensemble.examples;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.recipes.cache.CuratorCache;
import org.apache.curator.framework.recipes.nodes.PersistentNode;
import org.apache.zookeeper.CreateMode;

/// Registers an address until standard input ends, and prints all addresses whenever they change.
public final class ServiceDiscovery {
    private static final String SERVICE = "/examples/java/instances";

    private ServiceDiscovery() {}

    public static void main(String[] arguments) throws Exception {
        Examples.requireArguments(arguments, "HOSTS", "ADDRESS");
        // PersistentNode recreates the ephemeral znode after the session has expired.
        try (CuratorFramework client = Examples.connect(arguments[0]);
                var registration =
                        new PersistentNode(
                                client,
                                CreateMode.EPHEMERAL_SEQUENTIAL,
                                /* useProtection= */ true,
                                SERVICE + "/instance-",
                                arguments[1].getBytes(UTF_8));
                var instances = CuratorCache.build(client, SERVICE)) {
            instances.listenable().addListener((type, before, after) -> print(instances));
            instances.start();
            registration.start();
            Examples.awaitEndOfInput();
        }
    }

    private static void print(CuratorCache instances) {
        System.out.println(
                instances.stream()
                        .filter(znode -> !znode.getPath().equals(SERVICE))
                        .map(znode -> new String(znode.getData(), UTF_8))
                        .sorted()
                        .collect(joining(", ", "instances: [", "]")));
    }
}
