package dev.ensemble.operator.memberclient;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;

import org.jspecify.annotations.Nullable;

import java.util.List;

/// A member's response to `GET /v1/status` (`docs/http-api.md`), with the fields that the operator
/// uses. A field is null if the member does not know it. Fields of newer servers are ignored.
@JsonIgnoreProperties(ignoreUnknown = true)
public record MemberStatus(
        int myid,
        @Nullable String version,
        @Nullable String configHash,
        @Nullable String ensembleId,
        @Nullable String role,
        @Nullable Integer leader,
        long epoch,
        boolean serving,
        boolean draining,
        long outOfSyncMillis,
        @Nullable Zxids zxid,
        @Nullable Identity identity,
        @Nullable Configuration configuration,
        @Nullable Quorum quorum,
        @Nullable List<Voter> voters,
        @Nullable List<Learner> learners,
        @Nullable SafeToStop safeToStop,
        @Nullable List<String> warnings,
        @Nullable Metrics metrics,
        @Nullable Tls tls,
        @Nullable ConfigFile file,
        @Nullable SuperUser superUser,
        @Nullable Tree tree,
        @Nullable List<RoundTrip> roundTrips,
        @Nullable String electionBlockedBy,
        @Nullable Scrub scrub,
        @Nullable Rebalance rebalance) {

    /// Members need a moment after their start to repair each other's logs.
    private static final long REPAIR_MILLIS = 30_000;

    /// Returns why damaged logs have kept the members from electing a leader for some time; null if
    /// they have not.
    public @Nullable String lastingDamage() {
        return outOfSyncMillis >= REPAIR_MILLIS ? electionBlockedBy : null;
    }

    /// Returns the voters of the member's committed configuration; empty if it has none.
    public List<Member> configuredVoters() {
        return configuration == null || configuration.members() == null
                ? List.of()
                : configuration.members().stream()
                        .filter(each -> !"observer".equals(each.role()))
                        .toList();
    }

    /// Returns the corrupt files that the member has not repaired from its memory yet.
    public List<String> unrepairedFiles() {
        return scrub == null || scrub.findings() == null
                ? List.of()
                : scrub.findings().stream()
                        .filter(each -> !each.repaired())
                        .map(Scrub.Finding::file)
                        .toList();
    }

    /// The latest rebalancing that the member has coordinated for the operator. Earlier releases do
    /// not report it.
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record Rebalance(
            String state, @Nullable String id, @Nullable String message, long ageSeconds) {}

    /// The result of the last scrubbing pass.
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record Scrub(@Nullable List<Finding> findings) {
        @JsonIgnoreProperties(ignoreUnknown = true)
        public record Finding(String file, boolean repaired) {}
    }

    /// The round-trip time to another member.
    ///
    /// @param minMillis the shortest one of the last minute or two, which load does not change
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record RoundTrip(int myid, double millis, double minMillis) {}

    /// Returns null on the leader, without a leader, and from servers that do not report it.
    public @Nullable RoundTrip roundTripToLeader() {
        return roundTrips == null || leader == null
                ? null
                : roundTrips.stream()
                        .filter(each -> each.myid() == leader)
                        .findFirst()
                        .orElse(null);
    }

    /// Memory that the tree uses.
    ///
    /// @param usedPercent share of the limit, which the voter with the smallest heap sets
    /// @param full whether writes that grow the tree are rejected
    /// @param overcommitted whether the tenants' quotas add up to more than the limit; earlier
    ///   releases do not report it
    /// @param heapNeededBytes the smallest heap in which the tree is not full; 0 from earlier
    ///   releases
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record Tree(
            int usedPercent, boolean full, boolean overcommitted, long heapNeededBytes) {}

    /// A member's report on the superuser, which it reads from files.
    ///
    /// @param problem what is wrong with the files now; null if nothing
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record SuperUser(boolean known, @Nullable String problem) {}

    /// Comparison of the configuration file with the active configuration.
    ///
    /// @param waiting changed keys that take effect at the next start
    /// @param refused why the member rejected the whole file; null if it accepted the file
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record ConfigFile(@Nullable List<String> waiting, @Nullable String refused) {}

    /// Certificates in use, for connections between members and for clients.
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record Tls(@Nullable Certificate members, @Nullable Certificate clients) {}

    /// A certificate in use, and the CAs that the member trusts.
    ///
    /// @param trusted fingerprints of the trusted CAs
    /// @param refused why the member rejects the current files; null if it uses them
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record Certificate(
            String fingerprint,
            String notAfter,
            @Nullable List<String> trusted,
            @Nullable String refused) {}

    /// How far the member's data goes.
    ///
    /// @param logged zxid at the end of its log, in hexadecimal with `0x`
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record Zxids(String logged) {}

    /// Identity of the data on the member's disk.
    ///
    /// @param incarnation random id of the data; a different one means that the disk was lost
    /// @param starts how often the server has started with this data
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record Identity(@Nullable String state, @Nullable String incarnation, long starts) {}

    /// The committed configuration.
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record Configuration(
            @Nullable String version, boolean pending, @Nullable List<Member> members) {}

    /// A member in the committed configuration.
    ///
    /// @param address host and port for other members
    /// @param clientAddress host and port for clients; null if the configuration names none
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record Member(
            int myid,
            @Nullable String role,
            @Nullable String incarnation,
            @Nullable String address,
            @Nullable String clientAddress) {}

    /// Quorum counts. Only the leader reports them.
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record Quorum(int configured, int needed, int synced, int canLose) {}

    /// The leader's view of a voter.
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record Voter(
            int myid,
            boolean connected,
            boolean synced,
            @Nullable Long lag,
            @Nullable String incarnation,
            boolean safeToStop,
            @Nullable List<String> reasons) {}

    /// The leader's view of a connected member without a vote.
    ///
    /// @param level whether its log is close enough to the leader's to make it a voter now
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record Learner(int myid, @Nullable Long lag, boolean level) {}

    /// The leader's latest verdict on whether the member can stop without losing the quorum.
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record SafeToStop(boolean value, @Nullable List<String> reasons) {}

    /// Metrics for the status of the `Ensemble`.
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record Metrics(
            double znodes,
            double connections,
            double sessions,
            double writesPerSecond,
            double p99Millis) {}

    /// Returns whether the member reports being the leader.
    public boolean leads() {
        return "leader".equals(role);
    }
}
