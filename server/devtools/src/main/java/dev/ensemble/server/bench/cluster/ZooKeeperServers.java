package dev.ensemble.server.bench.cluster;

import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;

/// Three servers of ZooKeeper. Libraries that ZooKeeper shares with this program come from the
/// program's class path.
public final class ZooKeeperServers extends LocalEnsemble {
    /// The heap that ZooKeeper's own scripts set.
    static final String HEAP = "-Xmx1000m";

    private final String classPath;

    /// @param jars as [ZooKeeperJars] gives them
    public ZooKeeperServers(Path folder, List<Path> jars) throws IOException {
        super("ZooKeeper " + ZooKeeperJars.VERSION, folder);
        this.classPath =
                jars.stream().map(Path::toString).collect(Collectors.joining(File.pathSeparator))
                        + File.pathSeparator
                        + System.getProperty("java.class.path");
    }

    @Override
    ProcessBuilder command(int id, Path configuration) {
        return new ProcessBuilder(
                ProcessHandle.current().info().command().orElse("java"),
                HEAP,
                "-cp",
                classPath,
                "org.apache.zookeeper.server.quorum.QuorumPeerMain",
                configuration.toString());
    }

    @Override
    String settings(int id) {
        return "admin.enableServer=false\n";
    }
}
