package dev.ensemble.server.admin.api;

import org.jspecify.annotations.Nullable;

import java.util.List;

/// The reply of `GET /v1/status`. `docs/http-api.md` explains its fields.
public record StatusJson(
        int myid,
        String version,
        String configHash,
        ConfigFile file,
        @Nullable String ensembleId,
        String role,
        @Nullable Integer leader,
        @Nullable String lookedBecause,
        long epoch,
        long acceptedEpoch,
        boolean serving,
        boolean draining,
        long outOfSyncMillis,
        boolean logDamaged,
        @Nullable String electionBlockedBy,
        long unsyncedMillis,
        long roundTripMillis,
        List<RoundTrip> roundTrips,
        Zxids zxid,
        TreeSize tree,
        Identity identity,
        @Nullable Configuration configuration,
        @Nullable Quorum quorum,
        @Nullable List<Voter> voters,
        @Nullable List<Learner> learners,
        @Nullable SafeToStop safeToStop,
        Certificates tls,
        @Nullable SuperUser superUser,
        Scrub scrub,
        Rebalance rebalance,
        List<String> warnings,
        Figures metrics) {

    /// The reply while the member loads its data. Read as a [StatusJson], it leaves the other
    /// fields null or zero, as does the reply of an older release.
    public record Starting(
            int myid,
            String version,
            String configHash,
            @Nullable String ensembleId,
            String role,
            @Nullable Integer leader,
            boolean serving,
            List<String> warnings) {}

    /// The latest detached rebalancing that this process has coordinated.
    ///
    /// @param state `none` if there was none
    /// @param ageSeconds time since it last made progress or finished
    public record Rebalance(
            String state, @Nullable String id, @Nullable String message, long ageSeconds) {}

    public record ConfigFile(List<String> waiting, @Nullable String refused) {}

    public record RoundTrip(int myid, double millis, double minMillis) {}

    public record Zxids(String committed, String logged, String synced, String state) {}

    public record TreeSize(
            long bytes,
            long capacityBytes,
            long limitBytes,
            int limitedBy,
            long usedPercent,
            boolean full,
            long heapNeededBytes,
            long quotaBytes,
            boolean overcommitted) {}

    public record Identity(String state, String incarnation, long starts) {}

    /// @param level the former name of `featureLevel`
    public record Configuration(
            String version, boolean pending, int featureLevel, int level, List<Member> members) {}

    public record Member(
            int myid,
            String role,
            String address,
            @Nullable String clientAddress,
            String incarnation) {}

    public record Quorum(int configured, int needed, int synced, int canLose) {}

    public record Voter(
            int myid,
            boolean connected,
            boolean synced,
            @Nullable Long lag,
            long lagMillis,
            String incarnation,
            boolean safeToStop,
            List<String> reasons) {}

    /// @param level the former name of `caughtUp`
    public record Learner(
            int myid, @Nullable Long lag, boolean caughtUp, boolean level, String incarnation) {}

    public record SafeToStop(boolean value, List<String> reasons) {}

    public record Certificates(@Nullable Certificate members, @Nullable Certificate clients) {}

    public record Certificate(
            String fingerprint, String notAfter, List<String> trusted, @Nullable String refused) {}

    /// @param known whether the files hold any credentials
    /// @param problem what is wrong with the files; null if nothing is
    public record SuperUser(boolean known, @Nullable String problem) {}

    public record Scrub(
            boolean running,
            @Nullable Pass lastPass,
            @Nullable String failure,
            List<Damage> findings,
            long findingsSinceStart) {}

    public record Pass(String time, long millis, long bytes) {}

    public record Damage(
            String file, String problem, boolean repaired, @Nullable String waitsFor) {}

    public record Figures(
            long znodes,
            long connections,
            long sessions,
            long watches,
            long ephemerals,
            double writesPerSecond,
            double p99Millis) {}

    /// Returns whether one of the [#warnings] reports that two members cannot reach each other.
    public static boolean isPartition(String warning) {
        return warning.matches("member \\d+ cannot reach member \\d+");
    }
}
