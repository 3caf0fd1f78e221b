package dev.ensemble.server.node;

import dev.ensemble.server.admin.api.StatusJson.SuperUser;
import dev.ensemble.server.auth.DigestScheme;
import dev.ensemble.server.auth.SuperuserDigests;
import dev.ensemble.server.config.Config;
import dev.ensemble.server.config.InvalidConfig;
import dev.ensemble.server.files.FileProblem;
import dev.ensemble.server.files.TextFile;
import dev.ensemble.server.process.FileWatcher;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Objects;
import java.util.Set;

/// Reads the superuser's credentials from files. The files may change, appear and disappear while
/// the member runs, as a mounted Secret does. Their content is never shown or logged.
///
/// The [FileWatcher] thread reads them; any thread may read the status.
public final class SuperUserFiles implements FileWatcher.WatchedFile {
    private static final Logger LOG = LoggerFactory.getLogger(SuperUserFiles.class);

    /// The user name that belongs to the password file.
    private static final String USER = "super";

    private final Config.SuperUser files;
    private final String algorithm;
    private final @Nullable String configuredDigest;
    private final SuperuserDigests digests;
    private Set<String> digestsInFiles = Set.of();
    private volatile SuperUser status = new SuperUser(false, "not read yet");

    private SuperUserFiles(Config.SuperUser files, Config.Auth auth, SuperuserDigests digests) {
        this.files = files;
        this.algorithm = auth.digest().algorithm();
        this.configuredDigest = auth.digest().superDigest();
        this.digests = digests;
    }

    /// Creates the reader, and reads the files for the first time.
    ///
    /// @param auth may configure an additional `user:digest`
    /// @param digests receives the credentials that were found
    static SuperUserFiles of(Config.SuperUser files, Config.Auth auth, SuperuserDigests digests) {
        var read = new SuperUserFiles(files, auth, digests);
        read.check();
        return read;
    }

    SuperUser status() {
        return status;
    }

    /// Reads the files. Unreadable or malformed files change nothing; without any files there is no
    /// superuser.
    @Override
    public void check() {
        SuperUser previous = status;
        try {
            Set<String> current = read();
            boolean changed = !current.equals(digestsInFiles);
            digestsInFiles = current;
            Set<String> all = new HashSet<>(current);
            if (configuredDigest != null) {
                all.add(configuredDigest);
            }
            digests.set(all);
            status =
                    new SuperUser(
                            !all.isEmpty(),
                            current.isEmpty() ? files + " is missing or empty" : null);
            if (changed) {
                LOG.atInfo()
                        .addKeyValue("files", files)
                        .log("the superuser's credentials were read");
            }
        } catch (IOException | InvalidConfig e) {
            status = new SuperUser(previous.known(), e.getMessage());
        }
        String problem = status.problem();
        if (problem != null && !Objects.equals(problem, previous.problem())) {
            LOG.atWarn()
                    .addKeyValue("reason", problem)
                    .log("the files of the superuser cannot be used");
        }
    }

    private Set<String> read() throws IOException, InvalidConfig {
        Set<String> current = new HashSet<>();
        String text = text(files.digests());
        for (String line : text.lines().map(TextFile::strip).toList()) {
            int colon = line.indexOf(':');
            if (line.isEmpty()) {
                continue;
            }
            if (colon < 1 || colon == line.length() - 1) {
                // The message must not include the line, which is sensitive.
                throw new InvalidConfig(
                        files.digests() + " is invalid: each line must be user:digest in base64");
            }
            current.add(line);
        }
        String password = text(files.password()).strip();
        if (!password.isEmpty()) {
            current.add(
                    DigestScheme.identityOf(
                            algorithm, (USER + ":" + password).getBytes(StandardCharsets.UTF_8)));
        }
        return current;
    }

    private static String text(@Nullable Path file) throws IOException {
        try {
            return file == null ? "" : TextFile.readValue(file);
        } catch (NoSuchFileException _) {
            return "";
        } catch (IOException e) {
            throw new IOException(FileProblem.describe(e), e);
        }
    }
}
