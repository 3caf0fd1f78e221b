package dev.ensemble.server.bench.cluster;

import java.io.IOException;
import java.nio.file.Path;

/// Three servers of this installation, started by its launcher.
public final class EnsembleServers extends LocalEnsemble {
    private final String launcher;

    /// @param launcher path of the script `ensemble`
    public EnsembleServers(Path folder, String launcher) throws IOException {
        super("Ensemble", folder);
        this.launcher = launcher;
    }

    @Override
    ProcessBuilder command(int id, Path configuration) {
        var command =
                new ProcessBuilder(launcher, "serve", configuration.toString(), "--myid", "" + id);
        command.environment().put("ENSEMBLE_JAVA_OPTS", ZooKeeperServers.HEAP);
        return command;
    }

    @Override
    String settings(int id) {
        return "admin.serverAddress=127.0.0.1\nadmin.serverPort=0\n";
    }
}
