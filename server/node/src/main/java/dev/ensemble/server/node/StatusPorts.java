package dev.ensemble.server.node;

import dev.ensemble.server.admin.AdminReports;
import dev.ensemble.server.admin.AdminToken;
import dev.ensemble.server.admin.ChangeHandler;
import dev.ensemble.server.admin.MemberRoutes;
import dev.ensemble.server.admin.Router;
import dev.ensemble.server.admin.query.QueryRoutes;
import dev.ensemble.server.config.Config;
import dev.ensemble.server.config.Endpoint;
import dev.ensemble.server.files.FileProblem;
import dev.ensemble.server.http.HttpServer;
import dev.ensemble.server.process.ExitCode;
import dev.ensemble.server.process.StartFailure;
import dev.ensemble.server.status.CompatStatus;
import dev.ensemble.server.status.Metrics;
import dev.ensemble.server.status.MetricsServer;
import dev.ensemble.server.status.StatusSource;
import dev.ensemble.server.tls.Tls;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/// Opens the admin port and the metrics port of a member. They respond even before the member has
/// loaded its data.
final class StatusPorts {
    private static final Logger LOG = LoggerFactory.getLogger(StatusPorts.class);

    private final StatusSource statusSource;
    private final Deque<AutoCloseable> closeables;
    private final Metrics metrics;
    private final CompatStatus zooKeeperStatus;
    private final QueryRoutes queryRoutes = new QueryRoutes();
    private final List<String> warnings = new ArrayList<>();

    /// @param closeables receives what must be closed at shutdown, the newest first
    /// @param dataDirectory directory of the checkpoint
    /// @param logDirectory directory of everything else
    StatusPorts(
            StatusSource statusSource,
            Deque<AutoCloseable> closeables,
            Path dataDirectory,
            Path logDirectory) {
        this.statusSource = statusSource;
        this.closeables = closeables;
        Config.Metrics wanted = statusSource.config().monitoring().metrics();
        this.metrics = new Metrics(statusSource, wanted != null && wanted.exportJvm());
        closeables.push(metrics);
        closeables.push(queryRoutes);
        this.zooKeeperStatus = new CompatStatus(statusSource, metrics, dataDirectory, logDirectory);
    }

    CompatStatus zooKeeperStatus() {
        return zooKeeperStatus;
    }

    /// Returns where the member's parts register their queries.
    QueryRoutes queryRoutes() {
        return queryRoutes;
    }

    /// Returns one line for each port that could not be opened.
    List<String> warnings() {
        return warnings;
    }

    /// Opens the admin port.
    ///
    /// @param drain takes this member out of service
    /// @param tls null if there is no HTTPS
    /// @return the port; 0 for none
    int openAdmin(ChangeHandler changes, Supplier<CompletionStage<?>> drain, @Nullable Tls tls)
            throws StartFailure {
        Config.Admin admin = statusSource.config().admin();
        if (!admin.enabled()) {
            return 0;
        }
        try {
            Path file = admin.access().tokenFile();
            String token = file == null ? null : AdminToken.write(file);
            var reports = new AdminReports(statusSource, zooKeeperStatus, metrics);
            Router router =
                    new MemberRoutes(statusSource, token)
                            .router(reports, changes, queryRoutes, drain);
            Config config = statusSource.config();
            HttpServer server =
                    ContendedPort.open(
                            config,
                            admin.endpoint(),
                            admin.required(),
                            () -> router.listen(config, tls));
            closeables.push(server);
            return server.port();
        } catch (IOException e) {
            return unavailable(
                    "admin.serverPort",
                    admin.endpoint(),
                    admin.required(),
                    ExitCode.ADMIN_SERVER_FAILED,
                    e);
        }
    }

    /// Opens the metrics port and returns its number; 0 for none.
    int openMetrics() throws StartFailure {
        Config config = statusSource.config();
        Config.Metrics wanted = config.monitoring().metrics();
        if (wanted == null) {
            return 0;
        }
        try {
            HttpServer server =
                    ContendedPort.open(
                            config,
                            wanted.endpoint(),
                            wanted.required(),
                            () ->
                                    MetricsServer.start(
                                            wanted, config.admin().idleTimeoutMillis(), metrics));
            closeables.push(server);
            return server.port();
        } catch (IOException e) {
            return unavailable(
                    "metricsProvider.httpPort",
                    wanted.endpoint(),
                    wanted.required(),
                    ExitCode.UNEXPECTED_ERROR,
                    e);
        }
    }

    /// Handles a port that cannot be opened. If the file sets the port, startup fails. A default
    /// port may be in use by another program: the member starts without it, since clients do not
    /// need it.
    ///
    /// @return 0, which means no port
    private int unavailable(
            String key, Endpoint endpoint, boolean required, ExitCode code, IOException e)
            throws StartFailure {
        String problem =
                key + "=" + endpoint.port() + " cannot be opened: " + FileProblem.describe(e);
        if (required) {
            throw new StartFailure(
                    code, problem + "; stop the program that uses it, or set another port", e);
        }
        String warning =
                problem
                        + ". It is the default port: this server starts without it. Set "
                        + key
                        + " to another port to have one";
        LOG.warn(warning);
        warnings.add(warning);
        return 0;
    }
}
