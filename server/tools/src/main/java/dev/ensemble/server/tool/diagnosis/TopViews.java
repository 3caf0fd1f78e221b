package dev.ensemble.server.tool.diagnosis;

import dev.ensemble.server.diagnosis.api.Client;
import dev.ensemble.server.diagnosis.api.Finding;
import dev.ensemble.server.diagnosis.api.MissingMember;
import dev.ensemble.server.diagnosis.api.Top;
import dev.ensemble.server.diagnosis.api.Units;
import dev.ensemble.server.text.Table;

import java.util.List;

/// Formats the views of `ensemble top`. Findings come first, since a terminal cuts off the end.
final class TopViews {
    private TopViews() {}

    private static Report start(
            String summary, long timeMillis, List<Finding> findings, List<MissingMember> missing) {
        return new Report()
                .add(Report.time(timeMillis) + "  " + summary)
                .missing(missing)
                .findings(findings);
    }

    private static String last(double seconds) {
        return " in the last " + Units.duration(Math.round(seconds * 1000));
    }

    static List<String> clients(Top.Clients top) {
        var table =
                new Table(
                        "SESSION",
                        ">MEMBER",
                        "ADDRESS",
                        "IDENTITY",
                        ">READS/S",
                        ">WRITES/S",
                        ">ERRORS/S",
                        ">OUT/S",
                        ">WATCHES",
                        ">HELD",
                        "MOSTLY");
        for (Top.ClientRow row : top.clients()) {
            Client client = row.client();
            table.add(
                    client.session() == null
                            ? "(" + Units.number((double) row.sessions()) + " open)"
                            : client.session(),
                    Report.member(client.member()),
                    client.address(),
                    client.identity(),
                    Units.number(row.readsPerSecond()),
                    Units.number(row.writesPerSecond()),
                    Units.number(row.errorsPerSecond()),
                    Units.bytes(row.bytesOutPerSecond()),
                    Units.number((double) row.watches()),
                    row.heldPercent() == 0 ? null : Units.number(row.heldPercent()) + "%",
                    row.mostly());
        }
        return start(
                        Units.number(top.requestsPerSecond()) + " requests/s" + last(top.seconds()),
                        top.timeMillis(),
                        top.findings(),
                        top.missing())
                .add(table, "No clients.")
                .lines();
    }

    static List<String> paths(Top.Paths top) {
        var table =
                new Table(">REQUESTS/S", ">SHARE", ">OUT/S", "OPERATION", "PATH", "MOSTLY FROM");
        for (Top.PathRow row : top.paths()) {
            table.add(
                    Units.number(row.requestsPerSecond()),
                    Units.number(row.sharePercent()) + "%",
                    Units.bytes(row.bytesOutPerSecond()),
                    row.operation(),
                    row.path(),
                    row.mostly() == null ? null : row.mostly().describe());
        }
        return start(
                        "requests" + last(top.seconds()) + ", sampled",
                        top.timeMillis(),
                        top.findings(),
                        top.missing())
                .add(table, "No requests.")
                .lines();
    }

    static List<String> watches(Top.Watches top) {
        var clients = new Table(">WATCHES", "CLIENT");
        top.clients()
                .forEach(row ->
                        clients.add(Units.number((double) row.watches()), row.client().describe()));
        var paths = new Table(">WATCHES", "PATH");
        top.paths().forEach(row -> paths.add(Units.number((double) row.watches()), row.path()));
        return start(
                        "watches: " + Units.number((double) top.watches()),
                        top.timeMillis(),
                        top.findings(),
                        top.missing())
                .addIf(
                        !top.complete(),
                        "Counting by path reached its time limit, so those figures are too low.")
                .add(top.clients().isEmpty() ? List.of() : clients.lines())
                .add(paths, "No watches.")
                .lines();
    }

    static List<String> slow(Top.Slow top) {
        var requests =
                new Table(
                        "TIME", ">TOOK", ">COUNT", "LIKELY CAUSE", "REQUEST", ">MEMBER", "CLIENT");
        for (Top.SlowRow row : top.requests()) {
            requests.add(
                    Report.time(row.timeMillis()),
                    Units.duration(row.totalMillis()),
                    Units.number((double) row.count()),
                    row.cause(),
                    row.operation() + (row.path() == null ? "" : " " + row.path()),
                    row.client().member(),
                    row.client().describe());
        }
        var stalls = new Table("TIME", ">MEMBER", "STALL");
        top.stalls()
                .forEach(stall ->
                        stalls.add(Report.time(stall.startMillis()), stall.member(), stall.text()));
        return start(
                        Units.count(top.slowRequests(), "request")
                                + " took 100 ms or longer"
                                + last(top.seconds()),
                        top.timeMillis(),
                        top.findings(),
                        top.missing())
                .add(top.requests().isEmpty() ? List.of() : requests.lines())
                .add(stalls, "No member has stalled.")
                .lines();
    }
}
