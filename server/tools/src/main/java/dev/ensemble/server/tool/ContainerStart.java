package dev.ensemble.server.tool;

import dev.ensemble.server.config.Config;
import dev.ensemble.server.config.InvalidConfig;
import dev.ensemble.server.container.ImageConfig;
import dev.ensemble.server.container.Variables;
import dev.ensemble.server.files.AtomicFile;
import dev.ensemble.server.files.FileProblem;
import dev.ensemble.server.node.ZooKeeperDataGuard;
import dev.ensemble.server.process.ExitCode;
import dev.ensemble.server.tool.common.CommandFailure;
import dev.ensemble.server.tool.common.JvmOptions;
import dev.ensemble.server.zookeeper.files.ZooKeeperDataDir;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.File;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalInt;
import java.util.function.ToIntFunction;

/// `ensemble serve` without a file: does what the entry points of ZooKeeper's images do.
final class ContainerStart {
    private static final Logger LOG = LoggerFactory.getLogger(ContainerStart.class);
    private static final String IMPORT = "ENSEMBLE_IMPORT_ZOOKEEPER";
    private static final Path ROOT = Path.of("/");

    private ContainerStart() {}

    /// Returns the configuration file that a start without a file uses.
    static Path configFile() throws InvalidConfig {
        return new ImageConfig(new Variables(System.getenv()), ROOT).file();
    }

    /// Returns whether the environment is meant for one of ZooKeeper's images, or this is
    /// Ensemble's own image.
    static boolean isIntended() {
        return System.getenv("ENSEMBLE_IMAGE") != null
                || !new Variables(System.getenv()).unread().isEmpty();
    }

    /// Warns about the variables that a start with a file does not read.
    static void warnAboutVariables(Path file) {
        List<String> unread = new Variables(System.getenv()).unread();
        if (!unread.isEmpty()) {
            LOG.warn(
                    "these variables have no effect, since the configuration is in {}: {}",
                    file,
                    unread);
        }
    }

    /// Prepares the data directory and runs the server. Returns the exit code if it cannot start.
    static int run(ToIntFunction<Config> server) throws InvalidConfig {
        var variables = new Variables(System.getenv());
        var image = new ImageConfig(variables, ROOT);
        boolean mayImport = variables.isOn(IMPORT, false);
        if (!variables.unread().isEmpty()) {
            LOG.warn(
                    "these variables have no effect (see docs/containers.md): {}",
                    variables.unread());
        }
        try {
            writeFiles(image);
            Config config =
                    Config.load(image.file(), OptionalInt.empty(), JvmOptions.ofZooKeeper());
            int imported = importIfNeeded(image, config, mayImport);
            return imported == 0 ? server.applyAsInt(config) : imported;
        } catch (AccessDeniedException e) {
            return CommandFailure.print(
                    ExitCode.DATA_DIR_INACCESSIBLE,
                    FileProblem.describe(e)
                            + ". Run the container as the owner of the volume: user 1000 if the"
                            + " official image wrote it, 1001 if Bitnami's did");
        } catch (IOException e) {
            return CommandFailure.print(ExitCode.DATA_DIR_INACCESSIBLE, FileProblem.describe(e));
        }
    }

    private static void writeFiles(ImageConfig image) throws IOException {
        Files.createDirectories(image.dataDir());
        Path myid = image.dataDir().resolve("myid");
        if (Files.notExists(myid)) {
            replace(myid, image.myid() + "\n");
        }
        replace(image.file(), image.text());
        replace(image.jaasFile(), image.jaas());
    }

    /// Writes a private file atomically, unless it has this content already: the disk may be full.
    private static void replace(Path file, @Nullable String content) throws IOException {
        if (content != null && !(Files.exists(file) && Files.readString(file).equals(content))) {
            AtomicFile.write(file, content, "rw-------");
        }
    }

    /// Returns 0 if the volume holds no data of ZooKeeper that the server lacks.
    static int importIfNeeded(ImageConfig image, Config config, boolean mayImport)
            throws IOException {
        Path logs = config.dataLogDir();
        if (logs.equals(config.dataDir())
                && Files.isDirectory(image.defaultLogDirOfZooKeeper().resolve("version-2"))) {
            logs = image.defaultLogDirOfZooKeeper();
        }
        // An interrupted import has written neither of these, and is repeated. A finished one never
        // is: if the member's data is missing, ZooKeeper's old files must not replace it.
        if (Files.exists(config.dataLogDir().resolve("data/identity"))
                || ZooKeeperDataGuard.blocker(config).isBlocked()
                || !ZooKeeperDataDir.existsIn(config.dataDir(), logs)) {
            return 0;
        }
        boolean isSingle = config.membership().declared().members().size() == 1;
        if (!isSingle || !mayImport) {
            return CommandFailure.print(
                    ExitCode.DATA_DIR_INACCESSIBLE,
                    config.dataDir()
                            + " holds ZooKeeper's data, which must be imported first. "
                            + (isSingle
                                    ? "Set " + IMPORT + "=true to do that"
                                    : "One server of an ensemble may lack the last writes: see"
                                            + " docs/migrate.md"));
        }
        String source =
                logs.equals(config.dataDir())
                        ? logs.toString()
                        : config.dataDir() + File.pathSeparator + logs;
        return EnsembleCommand.commandLine()
                .execute("import", "zookeeper", source, "--config", image.file().toString());
    }
}
