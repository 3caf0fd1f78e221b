package dev.ensemble.server.it;

import dev.ensemble.server.testkit.Await;
import dev.ensemble.server.testkit.Await.Condition;
import dev.ensemble.server.testkit.LocalEnsemble;
import dev.ensemble.server.testkit.Processes;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// An ensemble of ZooKeeper servers on this machine, for comparisons with this server. Version and
/// class path are those of the tests' ZooKeeper client; the settings are ZooKeeper's defaults.
public final class ZooKeeperProcesses extends LocalEnsemble {
    private static final String SETTINGS =
            "maxSessionTimeout=600000\nadmin.enableServer=false\n4lw.commands.whitelist=*\n";

    /// Null for the class path of [ZooKeeperJvm].
    private @Nullable String classPath;

    /// @param directory for the members' data and logs
    public ZooKeeperProcesses(Path directory, int size) throws IOException {
        super(directory, "original", size);
        configure("");
    }

    /// Makes the servers run another version.
    public ZooKeeperProcesses ofVersion(String otherClassPath) {
        classPath = otherClassPath;
        return this;
    }

    /// Adds lines to the configuration of every server, from its next start on.
    public void configure(String more) throws IOException {
        for (int id : ids()) {
            writeDefaultConfig(id, SETTINGS + more);
        }
    }

    public void start(int id) throws IOException {
        start(id, List.of());
    }

    /// Starts a server with further options of its JVM.
    public void start(int id, List<String> options) throws IOException {
        launch(id, new ProcessBuilder(command(options, configFile(id).toString())));
    }

    private List<String> command(List<String> options, String config) {
        if (classPath == null) {
            return ZooKeeperJvm.command(options, ZooKeeperJvm.MAIN, config);
        }
        List<String> all = new ArrayList<>(ZooKeeperJvm.SHORT_RUN);
        all.add("-Dlogback.configurationFile=logback.xml");
        all.addAll(options);
        return Processes.java(all, classPath, ZooKeeperJvm.MAIN, config);
    }

    /// Returns the leader, once there is one and it serves.
    public int awaitLeader() throws InterruptedException {
        List<Integer> leaders = new ArrayList<>();
        await("leader", () -> leaders.addAll(inMode("leader")));
        return leaders.getFirst();
    }

    /// Waits until every server is in sync with the leader and serves.
    public void awaitAllSynced() throws InterruptedException {
        String synced = "\nzk_synced_followers\t" + (ids().size() - 1) + "\n";
        await(
                "server in sync",
                () ->
                        ids().stream().allMatch(this::isServing)
                                && ids().stream().anyMatch(id -> ask(id, "mntr").contains(synced)));
    }

    /// Waits until a server leads or follows.
    public void awaitServing(int id) throws InterruptedException {
        await("service of server " + id, () -> isServing(id));
    }

    private void await(String what, Condition condition) throws InterruptedException {
        Await.until(what, condition, 120, this::logs);
    }
}
