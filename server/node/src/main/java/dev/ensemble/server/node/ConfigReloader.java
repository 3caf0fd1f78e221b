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
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SortedMap;
import java.util.function.Consumer;

/// Applies changes to the configuration file while the member runs. Only the keys of
/// [dev.ensemble.server.config.ConfigKeys#isLive] and the declared members change; all others need
/// a restart.
///
/// New content is applied after two consecutive checks have seen it, since an editor may still be
/// writing. One thread runs the checks and reports the result to [StatusSource].
public final class ConfigReloader implements FileWatcher.WatchedFile {
    private static final Logger LOG = LoggerFactory.getLogger(ConfigReloader.class);

    /// Receives new settings.
    interface Target {
        /// @throws IOException if not all settings could be applied
        void apply(Config next) throws IOException, InterruptedException;
    }

    /// The texts of the file and of its `dynamicConfigFile`; null for one that cannot be read.
    private record Texts(@Nullable String main, @Nullable String dynamic) {}

    private final StatusSource statusSource;
    private final Target target;
    private final Consumer<QuorumConfig> onDeclared;
    private final Config atStart;
    private final ConfigFile file;
    private Texts last;
    private Texts applied;
    private SortedMap<String, String> appliedLines;

    /// @param onDeclared receives the members that a changed file declares
    ConfigReloader(StatusSource statusSource, Target parts, Consumer<QuorumConfig> onDeclared) {
        this.onDeclared = onDeclared;
        this.statusSource = statusSource;
        this.target = parts;
        this.atStart = statusSource.config();
        this.file = atStart.file();
        this.last = new Texts(file.text(), file.dynamicText());
        this.applied = last;
        this.appliedLines = file.linesAtStart();
    }

    @Override
    public void check() throws InterruptedException {
        var texts = new Texts(read(file.path()), read(file.dynamicPath()));
        boolean settled = texts.equals(last);
        last = texts;
        if (settled && !texts.equals(applied)) {
            applied = texts;
            apply(texts.main(), texts.dynamic());
        }
    }

    private static @Nullable String read(@Nullable Path path) {
        try {
            return path == null ? null : TextFile.read(path);
        } catch (IOException _) {
            return null; // Reported only if the next check cannot read it either.
        }
    }

    private void apply(@Nullable String text, @Nullable String dynamicText)
            throws InterruptedException {
        ReloadStatus previous = statusSource.reloadStatus();
        try {
            if (text == null) {
                throw new InvalidConfig("the configuration " + file.path() + " cannot be read");
            }
            ConfigParser.Reloaded changed =
                    ConfigParser.reload(statusSource.config(), text, dynamicText);
            var status = new ReloadStatus(changed.waitingForRestart(), null, warnings(changed));
            List<String> keys = ConfigFile.changedKeys(appliedLines, changed.lines());
            if (!keys.isEmpty()) {
                target.apply(changed.inForce());
                appliedLines = changed.lines();
            }
            onDeclared.accept(changed.inForce().membership().declared());
            statusSource.reloaded(changed.inForce(), status);
            logChange(keys, changed, previous);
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

    /// Returns the startup warnings, with the current ones in place of those about reloadable
    /// values.
    private List<String> warnings(ConfigParser.Reloaded changed) throws InvalidConfig {
        var warnings = new LinkedHashSet<>(atStart.warnings());
        ConfigParser.reload(atStart, file.text(), file.dynamicText())
                .warnings()
                .forEach(warnings::remove);
        warnings.addAll(changed.warnings());
        return List.copyOf(warnings);
    }

    private void logChange(
            List<String> keys, ConfigParser.Reloaded changed, ReloadStatus previous) {
        if (!keys.isEmpty() || previous.rejectionReason() != null) {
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
