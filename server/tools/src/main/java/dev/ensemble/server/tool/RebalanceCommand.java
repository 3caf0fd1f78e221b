package dev.ensemble.server.tool;

import dev.ensemble.server.admin.api.RebalanceReport;
import dev.ensemble.server.admin.api.RebalanceReport.State;
import dev.ensemble.server.admin.api.Route;
import dev.ensemble.server.config.InvalidConfig;
import dev.ensemble.server.diagnosis.api.Units;
import dev.ensemble.server.http.Json;
import dev.ensemble.server.http.JsonObject;
import dev.ensemble.server.rebalance.RebalanceRoutes;
import dev.ensemble.server.text.Table;
import dev.ensemble.server.tls.TlsFailure;
import dev.ensemble.server.tool.common.AdminClient;
import dev.ensemble.server.tool.common.AdminCommand;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.Collectors;

/// `ensemble rebalance`: starts a run on a member and follows it. The run stops by itself if this
/// command is killed.
@Command(
        name = "rebalance",
        description = {
            "Spreads the clients evenly over the members, by disconnecting idle ones gradually.",
            "Stops at the first client that does not resume its session. Do not use it with clients"
                    + " that never do, such as ClickHouse. Exit code 0 if the sessions are spread"
                    + " evenly in the end, otherwise 1."
        },
        mixinStandardHelpOptions = true)
public final class RebalanceCommand extends AdminCommand {
    private static final Duration POLL = Duration.ofMillis(250);
    private static final int POLLS_PER_PROGRESS_LINE = 20;
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(3);

    @Option(names = "--dry-run", description = "Shows the sessions of each member and moves none.")
    private boolean isDryRun;

    @Option(
            names = "--batch",
            paramLabel = "N",
            description =
                    "The most clients that are disconnected at a time, up to "
                            + RebalanceRoutes.MAX_BATCH
                            + ". A run can lose that many sessions. Default: 1 in 100, at most 100,"
                            + " and only one that has never reconnected.")
    private @Nullable Integer batch;

    @Override
    public Integer call() {
        return admin.run(client -> {
            String id = UUID.randomUUID().toString();
            Thread onSignal = Thread.ofPlatform().unstarted(() -> stopOnSignal(client, id));
            Runtime.getRuntime().addShutdownHook(onSignal);
            String reply;
            try {
                reply = follow(client, id);
            } finally {
                removeHook(onSignal);
            }
            admin.lines(reply, RebalanceReport.class, this::format).forEach(System.out::println);
            RebalanceReport result = Json.parse(RebalanceReport.class, reply);
            if (!result.hasState(State.BALANCED) && !result.hasState(State.PLANNED)) {
                throw new IOException("rebalancing is incomplete: " + result.message());
            }
        });
    }

    /// Returns the final report.
    private String follow(AdminClient client, String id)
            throws InvalidConfig, TlsFailure, IOException {
        var request = new JsonObject().put("id", id).put("dryRun", isDryRun).put("batch", batch);
        String reply = client.post(Route.START_REBALANCE.path(), request.toString());
        for (int polls = 1; ; polls++) {
            RebalanceReport report = Json.parse(RebalanceReport.class, reply);
            if (!report.hasState(State.RUNNING)) {
                return reply;
            }
            if (polls % POLLS_PER_PROGRESS_LINE == 0) {
                System.err.println(progress(report));
            }
            try {
                Thread.sleep(POLL);
            } catch (InterruptedException _) {
                stop(client, id);
                Thread.currentThread().interrupt();
                throw new InterruptedIOException("interrupted");
            }
            reply = client.get(AdminClient.target(Route.REBALANCE.path(), "id", id));
        }
    }

    private static void removeHook(Thread hook) {
        try {
            Runtime.getRuntime().removeShutdownHook(hook);
        } catch (IllegalStateException _) {
            // The hook is running.
        }
    }

    /// A member that does not reply must not keep the process alive.
    private static void stopOnSignal(AdminClient client, String id) {
        try {
            var _ = Thread.ofVirtual().start(() -> stop(client, id)).join(STOP_TIMEOUT);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    private static void stop(AdminClient client, String id) {
        try {
            var _ =
                    client.post(
                            Route.STOP_REBALANCE.path(), new JsonObject().put("id", id).toString());
            System.err.println("Stopped: no more clients are disconnected.");
        } catch (InvalidConfig | TlsFailure | IOException _) {
            System.err.println("The member did not confirm the stop. It stops within 10 s.");
        }
    }

    private static String progress(RebalanceReport report) {
        return "%s disconnected so far; sessions by member: %s"
                .formatted(
                        Units.count(report.disconnected(), "client"),
                        report.members().stream()
                                .map(each -> each.myid() + "=" + each.sessions())
                                .collect(Collectors.joining(" ")));
    }

    private List<String> format(RebalanceReport report) {
        var lines = new ArrayList<String>();
        if (report.members().isEmpty()) {
            return lines;
        }
        var table = new Table("MEMBER", ">SESSIONS", ">LOCAL", isDryRun ? ">IDLE" : ">BEFORE");
        for (RebalanceReport.MemberLoad each : report.members()) {
            table.add(
                    each.myid(),
                    each.sessions(),
                    each.local(),
                    isDryRun ? each.idle() : each.before());
        }
        lines.addAll(table.lines());
        lines.add("");
        String count = "Disconnected " + Units.count(report.disconnected(), "client");
        lines.add(
                isDryRun
                        ? "Dry run: " + report.message() + "."
                        : report.hasState(State.BALANCED)
                                ? count + "; " + report.message() + "."
                                : count + ".");
        for (RebalanceReport.LostSession lost : report.lost()) {
            lines.add(
                    "Lost session %s of the client at %s%s."
                            .formatted(
                                    lost.session(),
                                    lost.address(),
                                    lost.identity() == null ? "" : " (" + lost.identity() + ")"));
        }
        return lines;
    }
}
