package dev.ensemble.e2e.client;

import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.client.ZKClientConfig;

import java.io.IOException;

/// Options for connections to the ensemble.
///
/// @param connect connect string
/// @param timeoutMillis session timeout
/// @param trusted PEM file with trusted certificates, read for each connection; empty for plaintext
record ConnectionOptions(String connect, int timeoutMillis, String trusted) {
    /// Returns a client that has started to connect.
    ZooKeeper open(Watcher watcher) throws IOException {
        var config = new ZKClientConfig();
        if (!trusted.isEmpty()) {
            config.setProperty(
                    ZKClientConfig.ZOOKEEPER_CLIENT_CNXN_SOCKET,
                    "org.apache.zookeeper.ClientCnxnSocketNetty");
            config.setProperty(ZKClientConfig.SECURE_CLIENT, "true");
            config.setProperty("zookeeper.ssl.trustStore.location", trusted);
            config.setProperty("zookeeper.ssl.trustStore.type", "PEM");
        }
        return new ZooKeeper(connect, timeoutMillis, watcher, config);
    }
}
