package dev.ensemble.server.tool.data;

import dev.ensemble.server.backup.BackupLocation;
import dev.ensemble.server.config.InvalidConfig;
import dev.ensemble.server.files.FileProblem;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.process.ExitCode;
import dev.ensemble.server.store.BackupFile;
import dev.ensemble.server.store.BackupVerification;
import dev.ensemble.server.tls.TlsFailure;
import dev.ensemble.server.tool.common.CommandFailure;
import dev.ensemble.server.zookeeper.files.ZooKeeperExport;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Callable;

/// `ensemble export`: writes an ensemble's data in the format of another product.
@Command(
        name = "export",
        description = "Writes the data of an ensemble in the format of another product.",
        mixinStandardHelpOptions = true,
        subcommands = ExportData.ZooKeeper.class)
public final class ExportData implements Runnable {
    @Spec private CommandSpec spec = CommandSpec.create();

    @Override
    public void run() {
        throw new ParameterException(spec.commandLine(), "Missing subcommand: zookeeper");
    }

    @Command(
            name = "zookeeper",
            description = {
                "Writes all committed data, current or from a backup, to DIR"
                        + " as the dataDir of a ZooKeeper server.",
                "Later writes of clients are not included, so stop the clients first."
            },
            mixinStandardHelpOptions = true,
            exitCodeListHeading = "%nExit codes:%n",
            exitCodeList = {
                "0:the data was exported and are on disk",
                "1:no member provided its data, the backup is corrupt, or DIR"
                        + " cannot be written",
                "2:the command or the configuration is invalid",
                "3:DIR already contains ZooKeeper data; nothing was changed"
            })
    static final class ZooKeeper implements Callable<Integer> {
        @Parameters(paramLabel = "DIR", description = "Directory in which version-2 is created.")
        private Path directory = Path.of("");

        @ArgGroup(multiplicity = "1")
        private Source source = new Source();

        @Mixin private BackupLocationOptions places = new BackupLocationOptions();

        /// The source of the data.
        static final class Source {
            @Option(
                    names = "--config",
                    paramLabel = "CONFIG",
                    required = true,
                    description = "The configuration file of the member on this host.")
            private @Nullable Path config;

            @Option(
                    names = "--backup",
                    paramLabel = "FILE",
                    required = true,
                    description = "A backup: a path, or s3://BUCKET/KEY.")
            private @Nullable String backup;
        }

        @Override
        public Integer call() {
            BackupFile.Content content;
            try {
                content = content();
            } catch (InvalidConfig | IllegalArgumentException e) {
                return CommandFailure.print(ExitCode.INVALID_INVOCATION, e.getMessage());
            } catch (IOException | TlsFailure e) {
                return CommandFailure.print(
                        ExitCode.UNEXPECTED_ERROR,
                        "nothing was exported: "
                                + (source.backup == null
                                        ? FileProblem.describe(e)
                                        : FileProblem.describe(source.backup, e)));
            }
            try {
                printSummary(
                        content,
                        ZooKeeperExport.write(content.tree(), directory, new ProgressPrinter()));
                return ExitCode.NORMAL.number();
            } catch (FileAlreadyExistsException e) {
                boolean hasData = Files.isDirectory(directory);
                return CommandFailure.print(
                        ExitCode.DATA_DIR_INACCESSIBLE,
                        hasData ? e.getMessage() : FileProblem.describe(e));
            } catch (IOException e) {
                return CommandFailure.print(ExitCode.UNEXPECTED_ERROR, FileProblem.describe(e));
            }
        }

        private BackupFile.Content content() throws InvalidConfig, TlsFailure, IOException {
            Path config = source.config;
            if (config != null) {
                return Backup.ofMember(config, BackupVerification::read);
            }
            try (BackupLocation place = places.location(String.valueOf(source.backup), null);
                    InputStream in = place.open()) {
                return BackupVerification.read(in);
            }
        }

        private void printSummary(BackupFile.Content content, ZooKeeperExport export) {
            System.out.printf(
                    "exported %s of ensemble %s as %s, into %s: %d znodes; %d"
                            + " sessions continue, %d expire%n",
                    Zxid.text(content.header().zxid()),
                    content.header().ensembleId(),
                    Zxid.text(export.zxid()),
                    export.snapshot(),
                    content.tree().znodeCount(),
                    export.sessions(),
                    export.endedSessions());
            if (export.containers() > 0) {
                System.out.printf(
                        "WARNING: %d container znodes: ZooKeeper before 3.5 deletes them%n",
                        export.containers());
            }
            if (export.ttlNodes() > 0) {
                System.out.printf(
                        "WARNING: %d TTL nodes: start every server with"
                                + " -Dzookeeper.extendedTypesEnabled=true, or it deletes them%n",
                        export.ttlNodes());
            }
        }
    }
}
