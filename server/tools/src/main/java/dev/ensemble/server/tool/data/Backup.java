package dev.ensemble.server.tool.data;

import com.fasterxml.jackson.jr.ob.JSON;

import dev.ensemble.server.admin.AdminToken;
import dev.ensemble.server.admin.BackupHandler;
import dev.ensemble.server.admin.api.Route;
import dev.ensemble.server.backup.BackupLocation;
import dev.ensemble.server.backup.Retention;
import dev.ensemble.server.config.InvalidConfig;
import dev.ensemble.server.files.FileProblem;
import dev.ensemble.server.memory.HeapTooSmallException;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.process.ExitCode;
import dev.ensemble.server.store.BackupFile;
import dev.ensemble.server.store.BackupVerification;
import dev.ensemble.server.tls.TlsFailure;
import dev.ensemble.server.tool.common.AdminResponse;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;

/// `ensemble backup`: downloads a backup from a running member, verifies it by restoring it, and
/// stores it.
@Command(
        name = "backup",
        description = {
            "Writes a backup of an ensemble to FILE and verifies it by a trial restore.",
            "With --config the member on this host provides it."
        },
        mixinStandardHelpOptions = true,
        exitCodeListHeading = "%nExit codes:%n",
        exitCodeList = {
            "0:the backup is in FILE, on disk, and verified",
            "1:no member provided a backup, or it could not be written or verified;"
                    + " FILE does not exist",
            "2:the command or the configuration is invalid"
        })
public final class Backup implements Callable<Integer> {
    private static final String PATH = Route.READ_BACKUP.path();
    private static final int HTTP_OK = 200;

    @Parameters(
            paramLabel = "FILE",
            description =
                    "Location of the new backup, which must not exist yet: a path, or"
                            + " s3://BUCKET/KEY.")
    private String file = "";

    @Mixin private BackupLocationOptions places = new BackupLocationOptions();

    @ArgGroup(multiplicity = "1")
    private Source source = new Source();

    @Option(
            names = "--scratch",
            paramLabel = "DIR",
            description =
                    "Directory for the trial restore, and for the upload to a"
                            + " bucket. Default: the directory of FILE, or a temporary one.")
    private @Nullable Path scratch;

    @Option(
            names = "--report",
            paramLabel = "FILE",
            description = "File for a report: a line of JSON, or the error message.")
    private @Nullable Path report;

    @Option(
            names = "--keep",
            paramLabel = "N",
            description =
                    "Afterwards delete all but the newest N backups of this"
                            + " ensemble in the directory of FILE. Considers only names"
                            + " that start with --keep-prefix and end in .ensemble.")
    private int keep;

    @Option(
            names = "--keep-hours",
            paramLabel = "HOURS",
            description =
                    "Afterwards delete backups that are older than this. The new one"
                            + " always stays.")
    private int keepHours;

    @Option(
            names = "--keep-prefix",
            paramLabel = "TEXT",
            defaultValue = "",
            description = "Prefix of the backups that --keep and --keep-hours may delete.")
    private String keepPrefix = "";

    /// The member or members that provide the backup.
    static final class Source {
        @Option(
                names = "--config",
                paramLabel = "CONFIG",
                required = true,
                description = "The configuration file of the member on this host.")
        private @Nullable Path config;

        @ArgGroup(exclusive = false)
        private @Nullable Members members;
    }

    /// Members on other hosts. The operator has told one of them to provide a backup.
    static final class Members {
        @Option(
                names = "--from",
                paramLabel = "URL",
                required = true,
                split = ",",
                description =
                        "Admin addresses of members, http://HOST:PORT. They are asked"
                                + " in turn until one provides a backup.")
        private List<URI> from = List.of();

        @Option(
                names = "--secret-file",
                paramLabel = "FILE",
                required = true,
                description = "File with the secret whose hash was passed to POST /v1/backup.")
        private Path secret = Path.of("");

        @Option(
                names = "--patience",
                paramLabel = "SECONDS",
                defaultValue = "600",
                description = "How long to try, ${DEFAULT-VALUE} by default.")
        private int patienceSeconds;
    }

    @Override
    public Integer call() throws InterruptedException {
        try (BackupLocation place = places.location(file, scratch)) {
            if (place.exists()) {
                return failed(ExitCode.INVALID_INVOCATION, place + " already exists");
            }
            Path part = place.stagingFile();
            try {
                download(part);
                BackupFile.Header header =
                        BackupVerification.verify(
                                part,
                                scratch == null
                                        ? Objects.requireNonNull(part.getParent())
                                        : scratch);
                long bytes = Files.size(part);
                place.store(part);
                finish(place, header, bytes);
                return ExitCode.NORMAL.number();
            } finally {
                Files.deleteIfExists(part);
            }
        } catch (InvalidConfig | IllegalArgumentException e) {
            return failed(ExitCode.INVALID_INVOCATION, e.getMessage());
        } catch (IOException | TlsFailure e) {
            return failed(ExitCode.UNEXPECTED_ERROR, "no backup: " + FileProblem.describe(e));
        }
    }

    /// Deletes older backups and reports the new one. A failure to delete is only reported, since
    /// the new backup is good.
    private void finish(BackupLocation place, BackupFile.Header header, long bytes)
            throws IOException {
        Retention.Result result =
                new Retention(keepPrefix, keep, keepHours)
                        .apply(place, header, System.currentTimeMillis());
        result.problems()
                .forEach(each -> System.err.println("WARNING: retention is incomplete: " + each));
        List<String> deleted = result.deleted();
        String stayed = result.problems().isEmpty() ? null : String.join("; ", result.problems());
        report(json(header, bytes, deleted, stayed));
        System.out.printf(
                "%s: ensemble %s, %s of %s, %d znodes, verified%n",
                place,
                header.ensembleId(),
                Zxid.text(header.zxid()),
                Instant.ofEpochMilli(header.timeMillis()),
                header.znodes());
    }

    private int failed(ExitCode code, @Nullable String message) {
        System.err.println(message);
        try {
            report(String.valueOf(message));
        } catch (IOException e) {
            System.err.println("the report could not be written: " + e);
        }
        return code.number();
    }

    private void report(String text) throws IOException {
        if (report != null) {
            Files.writeString(report, text);
        }
    }

    private void download(Path part)
            throws InvalidConfig, TlsFailure, IOException, InterruptedException {
        Path config = source.config;
        Members members = source.members;
        if (config != null) {
            var _ =
                    ofMember(
                            config,
                            backup -> {
                                copy(backup, part);
                                return part;
                            });
        } else if (members != null) {
            downloadFromAny(members, part);
        }
    }

    /// Reads a backup while it is downloaded.
    interface DownloadReader<T> {
        T of(InputStream backup) throws IOException;
    }

    /// Returns the result of reading a backup of the member on this host.
    static <T> T ofMember(Path config, DownloadReader<T> reader)
            throws InvalidConfig, TlsFailure, IOException {
        try (AdminResponse answer =
                AdminResponse.fromLocalMember(
                        config,
                        "GET",
                        PATH + "?" + BackupHandler.ALLOW_LEADER + "=true",
                        AdminResponse.READ_TIMEOUT)) {
            if (answer.status() != HTTP_OK) {
                throw new IOException(
                        "the member rejected the request: "
                                + AdminResponse.reason(answer.text())
                                + (answer.status() == HttpURLConnection.HTTP_CONFLICT
                                        ? ". Run this command on the host of a follower"
                                        : ""));
            }
            return reader.of(answer.body());
        }
    }

    /// Asks the members in turn until one provides a backup. All may reject the request at first,
    /// since the operator notifies one of them only after this process has started.
    private static void downloadFromAny(Members members, Path part)
            throws IOException, InterruptedException {
        for (URI each : members.from) {
            if (!"http".equals(each.getScheme()) || each.getHost() == null || each.getPort() < 1) {
                throw new IllegalArgumentException(
                        "--from "
                                + each
                                + ": it must be http://HOST:PORT; HTTPS is not supported here");
            }
        }
        String secret = AdminToken.read(members.secret);
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(members.patienceSeconds);
        while (true) {
            var rejections = new ArrayList<String>();
            for (URI each : members.from) {
                String rejection = tryDownload(each, secret, part);
                if (rejection == null) {
                    return;
                }
                rejections.add(each.getHost() + ": " + rejection);
            }
            if (System.nanoTime() - end >= 0) {
                throw new IOException(
                        "no member provided a backup in "
                                + members.patienceSeconds
                                + " s; "
                                + String.join("; ", rejections));
            }
            TimeUnit.SECONDS.sleep(1);
        }
    }

    /// Returns why this member provided no backup; null if the backup is complete.
    private static @Nullable String tryDownload(URI root, String secret, Path part)
            throws HeapTooSmallException {
        try (AdminResponse answer =
                AdminResponse.send(
                        AdminResponse.connect(root.getHost(), root.getPort()),
                        "GET",
                        PATH,
                        secret)) {
            if (answer.status() != HTTP_OK) {
                return answer.status() + " " + AdminResponse.reason(answer.text());
            }
            copy(answer.body(), part);
            // Detects an incomplete backup, after a crash of the member for example. The next
            // member may do better.
            try (InputStream in = Files.newInputStream(part)) {
                BackupVerification.read(in);
            }
            return null;
        } catch (HeapTooSmallException e) {
            throw e; // Every member has the same data, and each attempt downloads all of it.
        } catch (IOException e) {
            return FileProblem.describe(e);
        }
    }

    private static void copy(InputStream from, Path part) throws IOException {
        Files.deleteIfExists(part); // Left by an interrupted backup.
        try (OutputStream out = Files.newOutputStream(PrivateFile.create(part))) {
            from.transferTo(out);
        }
    }

    /// Returns the backup report that the operator reads.
    ///
    /// @param deleted names of older backups that were deleted
    /// @param stayed why older backups could not be deleted; null if there was no problem
    private static String json(
            BackupFile.Header header, long bytes, List<String> deleted, @Nullable String stayed)
            throws IOException {
        Map<String, Object> values = new LinkedHashMap<>();
        values.put("ensembleId", header.ensembleId());
        values.put("zxid", Zxid.text(header.zxid()));
        values.put("epoch", Zxid.epoch(header.zxid()));
        values.put("time", Instant.ofEpochMilli(header.timeMillis()).toString());
        values.put("digest", Long.toHexString(header.digest()));
        values.put("znodes", header.znodes());
        values.put("bytes", bytes);
        values.put("member", header.member());
        values.put("deleted", deleted);
        if (stayed != null) {
            values.put("stayed", stayed);
        }
        return JSON.std.asString(values);
    }
}
