package dev.ensemble.operator.api;

import com.fasterxml.jackson.annotation.JsonClassDescription;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;

import io.fabric8.kubernetes.api.model.Condition;
import io.fabric8.kubernetes.model.annotation.LabelSelector;
import io.fabric8.kubernetes.model.annotation.StatusReplicas;

import org.jspecify.annotations.Nullable;

import java.util.List;

/// Status of an [Ensemble]. Metrics are rounded and there is no zxid, so that a busy ensemble does
/// not cause constant writes to the API server.
@JsonInclude(JsonInclude.Include.NON_NULL)
@JsonClassDescription("Observed state of the ensemble, and what the operator is waiting for.")
@JsonIgnoreProperties(ignoreUnknown = true)
public record EnsembleStatus(
        @JsonPropertyDescription("Generation of the spec that this status describes.")
                @Nullable Long observedGeneration,
        @JsonPropertyDescription(
                        "Human-readable summary: Pending, Forming, Running,"
                                + " Restarting, Reloading, Scaling, Degraded, QuorumLost,"
                                + " Hibernated, Paused or Invalid. Programs should read the"
                                + " conditions instead.")
                @Nullable String phase,
        @JsonPropertyDescription(
                        "Identity of the ensemble's data, as recorded on every volume. It stays the"
                                + " same if a new Ensemble takes over retained volumes.")
                @Nullable String ensembleId,
        @JsonPropertyDescription(
                        "When the ensemble first formed. After that it never forms a second time,"
                                + " even if all volumes are lost.")
                @Nullable String bootstrapped,
        @JsonPropertyDescription("Number of pods, without observers.") @StatusReplicas
                @Nullable Integer replicas,
        @JsonPropertyDescription("Number of ready pods, without observers.")
                @Nullable Integer readyReplicas,
        @JsonPropertyDescription(
                        "Ready members and desired members, observers included, such as 3/3.")
                @Nullable String ready,
        @JsonPropertyDescription("Label selector of the pods, without observers.") @LabelSelector
                @Nullable String selector,
        @JsonPropertyDescription(
                        "The quorum as the leader reports it. Missing while no leader is known.")
                @Nullable Quorum quorum,
        @JsonPropertyDescription("The leader. Missing while none is known.")
                @Nullable Leader leader,
        @JsonPropertyDescription("The members, sorted by myid.") @Nullable List<Member> members,
        @JsonPropertyDescription("What the operator is doing. Missing if there is nothing to do.")
                @Nullable Operation operation,
        @JsonPropertyDescription("Versions of the server.") @Nullable Versions version,
        @JsonPropertyDescription("Addresses for clients.") @Nullable Endpoints endpoints,
        @JsonPropertyDescription(
                        "Metrics of the members, rounded to two digits and updated at most once a"
                                + " minute.")
                @Nullable Metrics metrics,
        @JsonPropertyDescription("TLS certificates in use, as the members report them.")
                @Nullable List<Certificate> certificates,
        @JsonPropertyDescription(
                        "Newest complete backup of all schedules of this ensemble. Missing if there"
                                + " is none.")
                @Nullable LastBackup lastBackup,
        @JsonPropertyDescription("Conditions, by type.") @Nullable List<Condition> conditions) {

    /// Returns a copy with other conditions and the matching phase.
    public EnsembleStatus with(@Nullable String otherPhase, List<Condition> others) {
        return new EnsembleStatus(
                observedGeneration,
                otherPhase,
                ensembleId,
                bootstrapped,
                replicas,
                readyReplicas,
                ready,
                selector,
                quorum,
                leader,
                members,
                operation,
                version,
                endpoints,
                metrics,
                certificates,
                lastBackup,
                others);
    }

    @JsonInclude(JsonInclude.Include.NON_NULL)
    @JsonClassDescription("A complete backup.")
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record LastBackup(
            @JsonPropertyDescription("Name of the EnsembleBackup.") String name,
            @JsonPropertyDescription("Point in time that the backup contains.") String time,
            @JsonPropertyDescription("Whether a trial restore of the backup succeeded.")
                    boolean verified) {}

    @JsonInclude(JsonInclude.Include.NON_NULL)
    @JsonClassDescription("The quorum as the leader reports it.")
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record Quorum(
            @JsonPropertyDescription("Number of voters in the committed configuration.")
                    int configured,
            @JsonPropertyDescription("Number of voters that are needed to commit a write.")
                    int needed,
            @JsonPropertyDescription(
                            "Number of voters that are in sync with the leader, the leader"
                                    + " included.")
                    int synced,
            @JsonPropertyDescription(
                            "Number of synced voters that may fail now without loss of the quorum.")
                    int canLose) {}

    @JsonInclude(JsonInclude.Include.NON_NULL)
    @JsonClassDescription("A TLS certificate in use.")
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record Certificate(
            @JsonPropertyDescription(
                            "Purpose of the certificate: members (connections between members) or"
                                    + " clients.")
                    String use,
            @JsonPropertyDescription("SHA-256 fingerprint in hexadecimal.") String fingerprint,
            @JsonPropertyDescription("When the certificate expires.") String notAfter,
            @JsonPropertyDescription("Pods that use the certificate.") List<String> members) {}

    @JsonInclude(JsonInclude.Include.NON_NULL)
    @JsonClassDescription("The leader.")
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record Leader(
            @JsonPropertyDescription("Name of its pod.") String member,
            @JsonPropertyDescription("myid of the leader.") int myid,
            @JsonPropertyDescription("Epoch of its leadership.") long epoch,
            @JsonPropertyDescription("When the operator first saw this member as the leader.")
                    String since) {}

    @JsonInclude(JsonInclude.Include.NON_NULL)
    @JsonClassDescription("A member of the ensemble.")
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record Member(
            @JsonPropertyDescription("myid of the member.") int myid,
            @JsonPropertyDescription("Name of its pod.") String name,
            @JsonPropertyDescription(
                            "Role that the member reports: leader, follower, observer,"
                                    + " learner (follows without a vote yet) or looking (for a"
                                    + " leader); unknown if it does not respond.")
                    String role,
            @JsonPropertyDescription("Whether its pod is ready.") boolean ready,
            @JsonPropertyDescription("Whether it is in sync with the leader. Missing if unknown.")
                    @Nullable Boolean synced,
            @JsonPropertyDescription(
                            "Number of transactions that it is behind the leader: "
                                    + Member.SMALL_LAG
                                    + ", "
                                    + Member.MEDIUM_LAG
                                    + " or "
                                    + Member.LARGE_LAG
                                    + ". Missing if unknown.")
                    @Nullable String lag,
            @JsonPropertyDescription(
                            "Whether it can stop without loss of the quorum, as the leader reports"
                                    + " it. Missing if unknown.")
                    @Nullable Boolean safeToStop,
            @JsonPropertyDescription("Why it is not safe to stop, or what is wrong with it.")
                    @Nullable List<String> reasons,
            @JsonPropertyDescription(
                            "Random id of the data on its volume. Another id means that the volume"
                                    + " was lost or replaced.")
                    @Nullable String incarnation,
            @JsonPropertyDescription("Version of the server that it runs.")
                    @Nullable String version,
            @JsonPropertyDescription("Hash of the configuration that is in effect.")
                    @Nullable String configHash,
            @JsonPropertyDescription("Whether its pod matches the spec.") boolean upToDate,
            @JsonPropertyDescription("Node that its pod runs on.") @Nullable String node,
            @JsonPropertyDescription("Number of restarts of its container in the current pod.")
                    int restarts,
            @JsonPropertyDescription("Round-trip time to the leader, such as <5ms.")
                    @Nullable String roundTripToLeader) {
        public static final String SMALL_LAG = "<1000";
        public static final String MEDIUM_LAG = "<100k";
        public static final String LARGE_LAG = "100k or more";

        /// Creates a member without a round-trip time.
        public Member(
                int myid,
                String name,
                String role,
                boolean ready,
                @Nullable Boolean synced,
                @Nullable String lag,
                @Nullable Boolean safeToStop,
                @Nullable List<String> reasons,
                @Nullable String incarnation,
                @Nullable String version,
                @Nullable String configHash,
                boolean upToDate,
                @Nullable String node,
                int restarts) {
            this(
                    myid,
                    name,
                    role,
                    ready,
                    synced,
                    lag,
                    safeToStop,
                    reasons,
                    incarnation,
                    version,
                    configHash,
                    upToDate,
                    node,
                    restarts,
                    null);
        }
    }

    @JsonInclude(JsonInclude.Include.NON_NULL)
    @JsonClassDescription("What the operator is doing.")
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record Operation(
            @JsonPropertyDescription(
                            "Create, RollingRestart, Reload, ScaleUp, ScaleDown, GrowVolumes,"
                                    + " ReplaceVolumes, MoveLeader, Hibernate or Recover.")
                    String type,
            @JsonPropertyDescription("Current step of the operation.") String step,
            @JsonPropertyDescription("Pod that the step concerns.") @Nullable String member,
            @JsonPropertyDescription("When the operation started.") String startedAt,
            @JsonPropertyDescription(
                            "What must become true before the next step, the most important"
                                    + " condition first.")
                    @Nullable List<String> waitingFor) {}

    @JsonInclude(JsonInclude.Include.NON_NULL)
    @JsonClassDescription("Versions of the server.")
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record Versions(
            @JsonPropertyDescription(
                            "Version that the members run; several versions are separated by"
                                    + " commas.")
                    @Nullable String current,
            @JsonPropertyDescription("Deprecated alias of image.") @Nullable String target,
            @JsonPropertyDescription("Image that the members should run.") @Nullable String image) {

        /// Creates versions without an image.
        public Versions(@Nullable String current, @Nullable String target) {
            this(current, target, null);
        }
    }

    @JsonInclude(JsonInclude.Include.NON_NULL)
    @JsonClassDescription("Addresses for clients.")
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record Endpoints(
            @JsonPropertyDescription("Host and port for clients in the cluster.") String client,
            @JsonPropertyDescription(
                            "Connect string for clients outside the cluster: the load balancers, or"
                                    + " nodes that run members. Missing while it is not known, and"
                                    + " without spec.listeners.external.")
                    @Nullable String external,
            @JsonPropertyDescription("Host and client port of each member.")
                    List<String> members) {}

    @JsonInclude(JsonInclude.Include.NON_NULL)
    @JsonClassDescription("Metrics of the members.")
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record Metrics(
            @JsonPropertyDescription("Number of znodes.") long znodes,
            @JsonPropertyDescription("Number of client connections to all members.")
                    long connections,
            @JsonPropertyDescription("Number of sessions.") long sessions,
            @JsonPropertyDescription("Number of writes per second.") long writesPerSecond,
            @JsonPropertyDescription(
                            "99th percentile of the latency of client requests in milliseconds, of"
                                    + " the slowest member.")
                    long p99Millis,
            @JsonPropertyDescription("When the metrics were read.") String at) {}
}
