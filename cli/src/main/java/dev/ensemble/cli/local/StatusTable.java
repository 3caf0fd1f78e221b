package dev.ensemble.cli.local;

import dev.ensemble.operator.memberclient.EnsembleClient.StatusAnswer;
import dev.ensemble.operator.memberclient.MemberStatus;
import dev.ensemble.server.admin.api.StatusJson;
import dev.ensemble.server.text.Table;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.IntToLongFunction;
import java.util.stream.Stream;

/// Formats the status of a local ensemble for the terminal.
final class StatusTable {
    private StatusTable() {}

    /// Returns a table of the members of a local ensemble.
    ///
    /// @param pids process id of each member by myid; 0 if it is not running
    static String of(
            LocalDir.Identity identity,
            Map<Integer, StatusAnswer> answers,
            IntToLongFunction pids) {
        var table =
                new Table(
                        "MEMBER",
                        "ROLE",
                        "SERVING",
                        "CLIENT",
                        "PROCESS",
                        "SAFE-TO-STOP",
                        "RTT-TO-LEADER");
        var cuts = new TreeSet<String>();
        for (int i : identity.ordinals()) {
            int myid = identity.myid(i);
            long pid = pids.applyAsLong(myid);
            String client = "127.0.0.1:" + identity.ports().client(i);
            Long process = pid == 0 ? null : pid;
            if (answers.get(myid) instanceof StatusAnswer.Known known) {
                MemberStatus status = known.status();
                Stream.ofNullable(status.warnings())
                        .flatMap(List::stream)
                        .filter(StatusJson::isPartition)
                        .forEach(cut -> cuts.add("network: " + cut + "\n"));
                table.add(
                        myid,
                        text(status.role()),
                        status.serving() ? "yes" : "no",
                        client,
                        process,
                        safe(status),
                        roundTrip(status));
            } else {
                table.add(myid, "unknown", "unknown", client, process, "unknown", null);
            }
        }
        return table.text() + String.join("", cuts);
    }

    private static String roundTrip(MemberStatus status) {
        MemberStatus.RoundTrip link = status.roundTripToLeader();
        return link == null ? "-" : link.millis() + " ms";
    }

    private static String safe(MemberStatus status) {
        MemberStatus.SafeToStop safe = status.safeToStop();
        if (safe == null) {
            return "unknown";
        }
        List<String> reasons = safe.reasons() == null ? List.of() : safe.reasons();
        return safe.value() ? "yes" : "no" + (reasons.isEmpty() ? "" : ": " + reasons.getFirst());
    }

    private static String text(@Nullable String value) {
        return value == null ? "unknown" : value;
    }
}
