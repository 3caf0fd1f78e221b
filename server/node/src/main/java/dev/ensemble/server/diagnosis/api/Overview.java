package dev.ensemble.server.diagnosis.api;

import org.jspecify.annotations.Nullable;

import java.util.List;

/// The reply of `/v1/overview`.
///
/// @param leader 0 if no member that replied knows one
/// @param mayFail how many more voters may fail before the quorum is lost
public record Overview(
        int member,
        long timeMillis,
        String ensembleId,
        int leader,
        int voters,
        int votersInSync,
        int mayFail,
        int znodes,
        long dataBytes,
        int sessions,
        int ephemerals,
        List<Member> members,
        List<Finding> findings,
        List<MemberEvent> events,
        List<MissingMember> missing) {
    /// @param lag transactions that it has not acknowledged to the leader; null if unknown
    public record Member(
            int myid,
            String role,
            boolean serving,
            boolean inSync,
            String zxid,
            @Nullable Long lag,
            String version,
            long uptimeMillis,
            int clients,
            int watches,
            double readsPerSecond,
            double writesPerSecond,
            double p99Millis,
            List<String> warnings,
            Series series) {
        public Member withLag(@Nullable Long known) {
            return new Member(
                    myid,
                    role,
                    serving,
                    inSync,
                    zxid,
                    known,
                    version,
                    uptimeMillis,
                    clients,
                    watches,
                    readsPerSecond,
                    writesPerSecond,
                    p99Millis,
                    warnings,
                    series);
        }
    }

    /// Columns of equal length, for charts.
    ///
    /// @param syncMillis the 99th percentile of the syncs of the log
    public record Series(
            List<Long> timeMillis,
            List<Double> readsPerSecond,
            List<Double> writesPerSecond,
            List<Double> p99Millis,
            List<Double> syncMillis,
            List<Integer> clients,
            List<Integer> znodes) {}
}
