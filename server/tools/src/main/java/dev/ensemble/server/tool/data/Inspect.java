package dev.ensemble.server.tool.data;

import dev.ensemble.server.backup.BackupLocation;
import dev.ensemble.server.backup.s3.StoreUnavailableException;
import dev.ensemble.server.files.FileProblem;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.process.ExitCode;
import dev.ensemble.server.store.BackupFile;
import dev.ensemble.server.store.BackupVerification;
import dev.ensemble.server.store.Inspection;
import dev.ensemble.server.store.disk.StoreException;
import dev.ensemble.server.zookeeper.files.ZooKeeperDataDir;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;

/// `ensemble inspect`: shows the content of a member's data directory, even if it is corrupt and
/// the member does not start.
///
/// Read-only. Exits with 1 if anything is corrupt.
@Command(
        name = "inspect",
        description = "Shows what data directories and backups contain, and changes nothing.",
        mixinStandardHelpOptions = true)
public final class Inspect implements Runnable {
    private static final int GOOD = 0;
    private static final int DAMAGED = 1;

    @Spec private CommandSpec spec = CommandSpec.create();

    @Override
    public void run() {
        throw new ParameterException(
                spec.commandLine(),
                "Missing subcommand: log, state, identity, backup or zookeeper");
    }

    @Command(
            name = "identity",
            description = "Identity of the member, its epochs, and the directories in use.",
            mixinStandardHelpOptions = true)
    int identity(
            @Parameters(paramLabel = "DIR", description = "The member's dataDir.") Path directory)
            throws IOException {
        return shown(directory, Inspection::identity);
    }

    @Command(
            name = "log",
            description = "The batches of the log, and its end.",
            mixinStandardHelpOptions = true)
    int log(
            @Parameters(paramLabel = "DIR", description = "The member's dataDir.") Path directory,
            @Option(names = "--entries", description = "Also show each transaction.")
                    boolean entries)
            throws IOException {
        return shown(directory, inspection -> inspection.log(entries));
    }

    @Command(
            name = "state",
            description = "The checkpoint: zxid, configuration and size.",
            mixinStandardHelpOptions = true)
    int state(
            @Parameters(paramLabel = "DIR", description = "The member's dataDir.") Path directory,
            @Option(names = "--znodes", description = "Also show each znode.") boolean znodes)
            throws IOException {
        return shown(directory, inspection -> inspection.state(znodes));
    }

    @Command(
            name = "backup",
            description = "A backup: its ensemble and time, and whether all checksums are correct.",
            mixinStandardHelpOptions = true)
    int backup(
            @Parameters(
                            paramLabel = "FILE",
                            description = "The backup: a path, or s3://BUCKET/KEY.")
                    String file,
            @Mixin BackupLocationOptions places) {
        var out = spec.commandLine().getOut();
        try (BackupLocation place = places.location(file, null);
                InputStream in = place.open()) {
            BackupFile.Content content = BackupVerification.read(in);
            BackupFile.Header header = content.header();
            out.println("ensemble " + header.ensembleId());
            out.println(
                    "taken at "
                            + Instant.ofEpochMilli(header.timeMillis())
                            + " from member "
                            + header.member());
            out.println(
                    "of "
                            + Zxid.text(header.zxid())
                            + ", digest "
                            + Long.toHexString(header.digest()));
            out.println(
                    header.znodes()
                            + " znodes, "
                            + content.tree().ephemeralCount()
                            + " of them ephemeral, "
                            + header.sessions()
                            + " sessions");
            content.tree().ensemble().text().lines().forEach(line -> out.println("  " + line));
            return GOOD;
        } catch (IllegalArgumentException e) {
            throw new ParameterException(spec.commandLine(), String.valueOf(e.getMessage()), e);
        } catch (IOException e) {
            spec.commandLine()
                    .getErr()
                    .println(
                            e instanceof FileSystemException
                                    ? FileProblem.describe(e)
                                    : file + ": BAD: " + FileProblem.describe(e));
            return DAMAGED;
        } finally {
            out.flush();
        }
    }

    @Command(
            name = "zookeeper",
            description =
                    "The data of a stopped ZooKeeper server: its epochs and its last transaction."
                            + " Of several servers, ZooKeeper elects the one with the highest"
                            + " current epoch, then the highest last transaction.",
            mixinStandardHelpOptions = true)
    int zooKeeper(
            @Parameters(
                            paramLabel = "DIR",
                            description =
                                    "The dataDir of the server: a directory on this host, or"
                                            + " s3://BUCKET/PREFIX. If the server has a dataLogDir,"
                                            + " give both, separated by a colon.")
                    String directories,
            @Option(
                            names = "--report",
                            paramLabel = "FILE",
                            description =
                                    "File to which the same information is written as a line of"
                                            + " JSON.")
                    @Nullable Path report,
            @Mixin BucketOptions bucket) {
        var out = spec.commandLine().getOut();
        try (var opened = new ZooKeeperDirectories(bucket)) {
            ZooKeeperDataDir server = opened.open(directories);
            String last = Zxid.text(server.lastZxid());
            out.printf(
                    "current epoch %d, accepted epoch %d, last transaction %s%n",
                    server.currentEpoch(), server.acceptedEpoch(), last);
            if (server.missingLog() != null) {
                out.println("WARNING: " + server.missingLog() + ". Is there a dataLogDir?");
            }
            if (report != null) {
                Files.writeString(
                        report,
                        "{\"currentEpoch\": %d, \"acceptedEpoch\": %d, \"lastZxid\": \"%s\"}%n"
                                .formatted(server.currentEpoch(), server.acceptedEpoch(), last));
            }
            return GOOD;
        } catch (IllegalArgumentException e) {
            throw new ParameterException(spec.commandLine(), String.valueOf(e.getMessage()), e);
        } catch (IOException e) {
            spec.commandLine().getErr().println(FileProblem.describe(directories, e));
            return e instanceof StoreUnavailableException
                    ? ExitCode.STORE_UNAVAILABLE.number()
                    : DAMAGED;
        } finally {
            out.flush();
        }
    }

    private interface Show {
        boolean isGood(Inspection inspection) throws IOException;
    }

    private int shown(Path directory, Show show) throws IOException {
        var out = spec.commandLine().getOut();
        try {
            Path data = directory.resolve("data");
            return show.isGood(new Inspection(Files.isDirectory(data) ? data : directory, out))
                    ? GOOD
                    : DAMAGED;
        } catch (StoreException e) {
            spec.commandLine().getErr().println(e.getMessage());
            return DAMAGED;
        } finally {
            out.flush();
        }
    }
}
