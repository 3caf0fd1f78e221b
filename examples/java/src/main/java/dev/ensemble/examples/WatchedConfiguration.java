package dev.ensemble.examples;

import static java.nio.charset.StandardCharsets.UTF_8;

import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.recipes.cache.CuratorCache;

/// Prints a configuration value whenever it changes, and publishes each input line as a new value.
///
/// A watcher always ends up with the latest value, but it may skip values in between.
public final class WatchedConfiguration {
    private static final String PATH = "/examples/java/configuration";

    private WatchedConfiguration() {}

    public static void main(String[] arguments) throws Exception {
        Examples.requireArguments(arguments, "HOSTS");
        try (CuratorFramework client = Examples.connect(arguments[0]);
                var cache =
                        CuratorCache.build(client, PATH, CuratorCache.Options.SINGLE_NODE_CACHE)) {
            cache.listenable()
                    .addListener((type, before, after) -> {
                        String value = after == null ? "none" : new String(after.getData(), UTF_8);
                        System.out.println("configuration: " + value);
                    });
            cache.start();
            for (String line : Examples.input()) {
                client.create()
                        .orSetData()
                        .creatingParentsIfNeeded()
                        .forPath(PATH, line.getBytes(UTF_8));
            }
        }
    }
}
