package dev.ensemble.server.tool.diagnosis;

import dev.ensemble.server.diagnosis.api.Locks;
import dev.ensemble.server.diagnosis.api.SessionInfo;
import dev.ensemble.server.diagnosis.api.Units;
import dev.ensemble.server.text.Table;
import dev.ensemble.server.tool.common.AdminClient;
import dev.ensemble.server.tool.common.AdminCommand;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.util.ArrayList;
import java.util.List;

/// `ensemble locks`: who holds each lock, and who waits for it.
@Command(
        name = "locks",
        description = {
            "Shows who holds each lock or leads each election, and who waits. The longest queues"
                    + " come first.",
            "Recipes of Curator, kazoo, go-zookeeper and ZooKeeper are recognized by the names of"
                    + " their znodes."
        },
        mixinStandardHelpOptions = true)
public final class LocksCommand extends AdminCommand {
    @Parameters(
            arity = "0..1",
            paramLabel = "PATH",
            description = "The subtree to search; / by default.")
    private String path = "/";

    @Option(
            names = "--all",
            description = "Also shows other ephemeral znodes, such as registrations.")
    private boolean isAll;

    @Option(
            names = "--limit",
            paramLabel = "N",
            description = "The number of locks, up to 200; 20 by default.")
    private int limit = 20;

    @Override
    public Integer call() {
        return admin.print(
                AdminClient.target("/v1/locks", "path", path, "all", isAll, "limit", limit),
                Locks.class,
                this::format);
    }

    private List<String> format(Locks reply) {
        var report = new Report().findings(reply.findings());
        reply.locks().forEach(lock -> report.add(format(lock, reply.timeMillis())));
        return report.addIf(
                        reply.locks().isEmpty(),
                        isAll
                                ? "No ephemeral znodes below " + path + "."
                                : "No locks below "
                                        + path
                                        + ". Use --all for other ephemeral znodes.")
                .addIf(reply.next() != null, "There are more: raise --limit, or name a path.")
                .addIf(
                        !reply.complete(),
                        "The search reached its time limit, so some locks may be missing.")
                .missing(reply.missing())
                .lines();
    }

    private static List<String> format(Locks.Lock lock, long nowMillis) {
        var table =
                new Table(
                        "STATE", "SESSION", "ADDRESS", "IDENTITY", "QUEUED", "LAST HEARD", "ZNODE");
        for (Locks.Contender entry : lock.entries()) {
            SessionInfo session = entry.session();
            table.add(
                    entry.state(),
                    session.id(),
                    session.address(),
                    session.identity(),
                    Report.ago(entry.createdMillis(), nowMillis),
                    Report.ago(session.lastHeardMillis(), nowMillis),
                    entry.name());
        }
        var lines = new ArrayList<String>();
        lines.add(lock.path() + "  (" + lock.recipe() + ")");
        table.lines().forEach(line -> lines.add("  " + line));
        int more = lock.holders() + lock.waiters() - lock.entries().size();
        if (more > 0) {
            lines.add("  and " + Units.number(more) + " more");
        }
        return lines;
    }
}
