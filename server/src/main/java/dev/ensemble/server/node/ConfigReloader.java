package dev.ensemble.server.node;

import dev.ensemble.server.config.Config;
import dev.ensemble.server.config.ConfigFile;
import dev.ensemble.server.config.ConfigParser;
import dev.ensemble.server.config.InvalidConfig;
import dev.ensemble.server.files.TextFile;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.process.FileWatcher;
import dev.ensemble.server.status.ReloadStatus;
import dev.ensemble.server.status.StatusSource;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.function.Consumer;

/// Applies changes of the configuration file while the member runs. Only the keys of
/// [dev.ensemble.server.config.ConfigKeys#isLive] change; all others wait for the next start.
///
/// A new text counts after two checks in a row have found it, since an editor may still be writing.
/// One thread runs the checks and reports the result to [StatusSource].
public final class ConfigReloader implements FileWatcher.WatchedFile {
    private static final Logger LOG = LoggerFactory.getLogger(ConfigReloader.class);

    /// Takes new settings.
    interface Target {
        /// Applies the settings.
        ///
        /// @throws IOException if not all of them could be applied
        void apply(Config next) throws IOException, InterruptedException;
    }

    private final StatusSource statusSource;
    private final Target target;
    private final Consumer<QuorumConfig> onDeclared;
    private final ConfigFile file;
    private @Nullable String lastText;
    private @Nullable String appliedText;
    private SortedMap<String, String> appliedLines;

    /// @param onDeclared takes the members that a changed file declares
    ConfigReloader(StatusSource statusSource, Target parts, Consumer<QuorumConfig> onDeclared) {
        this.onDeclared = onDeclared;
        this.statusSource = statusSource;
        this.target = parts;
        this.file = statusSource.config().file();
        this.lastText = file.text();
        this.appliedText = file.text();
        this.appliedLines = statusSource.config().file().linesAtStart();
    }

    @Override
    public void check() throws InterruptedException {
        String text = read();
        boolean settled = Objects.equals(text, lastText);
        lastText = text;
        if (settled && !Objects.equals(text, appliedText)) {
            appliedText = text;
            apply(text);
        }
    }

    private @Nullable String read() {
        try {
            return TextFile.read(file.path());
        } catch (IOException _) {
            return null; // An unreadable file is reported only if the next check cannot read it
            // either.
        }
    }

    private void apply(@Nullable String text) throws InterruptedException {
        ReloadStatus previous = statusSource.reloadStatus();
        try {
            if (text == null) {
                throw new InvalidConfig("the configuration " + file.path() + " cannot be read");
            }
            ConfigParser.Reloaded changed = ConfigParser.reload(statusSource.config(), text);
            List<String> keys = ConfigFile.changedKeys(appliedLines, changed.lines());
            if (!keys.isEmpty()) {
                target.apply(changed.inForce());
                appliedLines = changed.lines();
            }
            statusSource.reloaded(
                    changed.inForce(),
                    new ReloadStatus(changed.waitingForRestart(), null, changed.warnings()));
            logChange(keys, changed, previous);
            reportDeclared(text);
        } catch (InvalidConfig | IOException e) {
            String reason = String.valueOf(e.getMessage());
            statusSource.reloaded(
                    statusSource.config(),
                    new ReloadStatus(previous.waitingForRestart(), reason, previous.warnings()));
            LOG.atWarn()
                    .addKeyValue("reason", reason)
                    .log(
                            "the changed configuration is rejected; the previous settings"
                                    + " remain in effect");
        }
    }

    private void reportDeclared(String text) {
        try {
            onDeclared.accept(ConfigParser.membershipIn(statusSource.config(), text).declared());
        } catch (InvalidConfig e) {
            // Only keys that wait for a restart are invalid, so the reload itself has succeeded.
            LOG.debug("ignoring the server.N lines of the changed file: {}", e.getMessage());
        }
    }

    private void logChange(
            List<String> keys, ConfigParser.Reloaded changed, ReloadStatus previous) {
        if (!keys.isEmpty() || previous.refusalReason() != null) {
            LOG.atInfo()
                    .addKeyValue("changed", keys.stream().map(this::line).toList())
                    .addKeyValue("configHash", changed.inForce().hash())
                    .log("configuration reloaded");
        }
        if (!changed.waitingForRestart().isEmpty()
                && !changed.waitingForRestart().equals(previous.waitingForRestart())) {
            LOG.atWarn()
                    .addKeyValue("keys", changed.waitingForRestart())
                    .log("some changed keys need a restart of this member");
        }
        changed.warnings().stream()
                .filter(each -> !previous.warnings().contains(each))
                .forEach(LOG::warn);
    }

    private String line(String key) {
        String value = appliedLines.get(key);
        return value == null ? key + " removed" : key + "=" + value;
    }
}
