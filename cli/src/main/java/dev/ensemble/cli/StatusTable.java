package dev.ensemble.cli;

import dev.ensemble.operator.memberclient.EnsembleClient.StatusAnswer;
import dev.ensemble.operator.memberclient.MemberStatus;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.IntToLongFunction;

/// Formats tables for the terminal.
final class StatusTable {
    private StatusTable() {}

    /// {@return a table of the members of an ensemble on this machine}
    ///
    /// @param pids process id of each member by myid; 0 if it does not run
    static String of(
            LocalDir.Identity identity,
            Map<Integer, StatusAnswer> answers,
            IntToLongFunction pids) {
        List<List<String>> rows = new ArrayList<>();
        rows.add(
                List.of(
                        "MEMBER",
                        "ROLE",
                        "SERVING",
                        "CLIENT",
                        "PROCESS",
                        "SAFE-TO-STOP",
                        "RTT-TO-LEADER"));
        for (int i : identity.ordinals()) {
            int myid = identity.myid(i);
            long pid = pids.applyAsLong(myid);
            StatusAnswer answer = answers.get(myid);
            rows.add(
                    List.of(
                            Integer.toString(myid),
                            answer instanceof StatusAnswer.Known known
                                    ? text(known.status().role())
                                    : "unknown",
                            answer instanceof StatusAnswer.Known known
                                    ? known.status().serving() ? "yes" : "no"
                                    : "unknown",
                            "127.0.0.1:" + identity.ports().client(i),
                            pid == 0 ? "-" : Long.toString(pid),
                            answer instanceof StatusAnswer.Known known
                                    ? safe(known.status())
                                    : "unknown",
                            answer instanceof StatusAnswer.Known known
                                    ? roundTrip(known.status())
                                    : "-"));
        }
        return of(rows);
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

    /// {@return the table with columns as wide as their content}
    ///
    /// @param rows rows of cells; the first one is the heading
    static String of(List<List<String>> rows) {
        int columns = rows.getFirst().size();
        int[] widths = new int[columns];
        for (List<String> row : rows) {
            for (int i = 0; i < columns; i++) {
                widths[i] = Math.max(widths[i], row.get(i).length());
            }
        }
        StringBuilder table = new StringBuilder();
        for (List<String> row : rows) {
            StringBuilder line = new StringBuilder();
            for (int i = 0; i < columns; i++) {
                line.append(row.get(i)).append(" ".repeat(widths[i] - row.get(i).length() + 3));
            }
            table.append(line.toString().stripTrailing()).append('\n');
        }
        return table.toString();
    }
}
