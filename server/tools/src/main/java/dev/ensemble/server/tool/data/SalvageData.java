package dev.ensemble.server.tool.data;

import dev.ensemble.server.backup.FileBackupLocation;
import dev.ensemble.server.config.Config;
import dev.ensemble.server.config.InvalidConfig;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.process.ExitCode;
import dev.ensemble.server.store.BackupFile;
import dev.ensemble.server.store.Salvage;
import dev.ensemble.server.store.state.CurrentDirectories;
import dev.ensemble.server.tool.common.CommandFailure;
import dev.ensemble.server.tool.common.ConfigOption;
import dev.ensemble.server.tool.common.MyidOption;
import dev.ensemble.server.tree.HashKey;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.concurrent.Callable;

/// `ensemble salvage`: saves what is intact in a corrupt data directory as a backup.
@Command(
        name = "salvage",
        description = {
            "Writes what is intact in a stopped server's corrupt data directory to FILE, as a"
                    + " backup. Changes nothing in that directory.",
            "Also reads the directories aside.* and suspect.*, and takes the checkpoint and logs"
                    + " that lead to the highest zxid.",
            "To continue with it, move the directory away and run: ensemble restore FILE --config"
                    + " CONFIG"
        },
        mixinStandardHelpOptions = true,
        exitCodeListHeading = "%nExit codes:%n",
        exitCodeList = {
            "0:the backup was written",
            "1:FILE cannot be written, or the data directory cannot be read",
            "2:the command or the configuration is invalid, or FILE exists",
            "3:nothing is intact"
        })
public final class SalvageData implements Callable<Integer> {
    @Parameters(paramLabel = "FILE", description = "The backup to create.")
    private Path file = Path.of("");

    @Mixin private ConfigOption config = new ConfigOption();

    @Option(
            names = "--checkpoint",
            paramLabel = "NAME",
            description =
                    "The checkpoint to begin with, such as aside.state.1, or 'none' for a log that"
                            + " reaches back to the first transaction.")
    private @Nullable String checkpoint;

    @Mixin private MyidOption myid = new MyidOption();

    @Override
    public Integer call() throws InvalidConfig, IOException {
        var backup = new FileBackupLocation(file);
        if (backup.exists()) {
            return CommandFailure.print(ExitCode.INVALID_INVOCATION, file + " already exists");
        }
        return salvage(myid.load(config.file()), backup);
    }

    private int salvage(Config server, FileBackupLocation backup) throws IOException {
        var random = new SecureRandom();
        var key = new HashKey(random.nextLong(), random.nextLong());
        Salvage found =
                Salvage.read(
                        server.dataDir().resolve("data"),
                        server.dataLogDir().resolve("data"),
                        key,
                        checkpoint);
        if (found.tree().zxid() == Zxid.NONE) {
            return CommandFailure.print(
                    ExitCode.DATA_DIR_INACCESSIBLE,
                    "nothing is intact in " + server.dataDir() + ": " + found.loss());
        }
        Path part = backup.stagingFile();
        Files.deleteIfExists(part);
        BackupFile.Header header;
        try (OutputStream out = Files.newOutputStream(PrivateFile.create(part))) {
            header = BackupFile.write(found.tree(), server.myid(), System.currentTimeMillis(), out);
        }
        backup.store(part);
        System.out.printf(
                "wrote %d znodes as of %s to %s%n",
                header.znodes(), Zxid.text(header.zxid()), file);
        if (found.loss() != null) {
            System.out.println("later transactions are lost: " + found.loss());
        } else if (found.hasUnreadableEnd()) {
            System.out.println(
                    "the end of the log is unreadable: a write was interrupted, or later ones are"
                            + " lost");
        }
        if (!CurrentDirectories.isData(found.source().checkpoint())) {
            System.out.println("began with the checkpoint " + found.source().checkpoint());
        }
        for (Salvage.Source other : found.others()) {
            if (other.lastZxid() != Zxid.NONE && other.lastZxid() != header.zxid()) {
                System.out.printf(
                        "--checkpoint %s would give the data as of %s%n",
                        other.checkpoint(), Zxid.text(other.lastZxid()));
            }
        }
        return ExitCode.NORMAL.number();
    }
}
