package dev.ensemble.server.bench.cluster;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// ZooKeeper servers. Libraries that ZooKeeper shares with this program come from the program's
/// class path, so both products log alike.
public final class ZooKeeperCluster extends LocalCluster {
    private final List<Path> jars;

    ZooKeeperCluster(Path directory, int size, List<Path> jars) throws IOException {
        super("ZooKeeper " + Library.ZOOKEEPER_VERSION, directory, size);
        this.jars = jars;
    }

    @Override
    ProcessBuilder command(int id, List<String> jvmOptions) {
        List<String> options = new ArrayList<>(jvmOptions);
        options.add("-XX:+ExitOnOutOfMemoryError"); // zkServer.sh also kills the server on OOM.
        return new ProcessBuilder(
                Jvm.command(
                        options,
                        jars,
                        "org.apache.zookeeper.server.quorum.QuorumPeerMain",
                        configFile(id).toString()));
    }

    @Override
    String settings(int id) {
        return "admin.enableServer=false\n";
    }
}
