package dev.ensemble.operator.controller.ensemble;

import dev.ensemble.operator.memberclient.MemberStatus;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.stream.IntStream;

/// Builds the status of a member. By default a follower that serves, without TLS.
public final class MemberStatusBuilder {
    private final int myid;
    private String version = "1";
    private @Nullable String configHash;
    private String role = "follower";
    private @Nullable Integer leader;
    private long epoch = 4;
    private boolean serving = true;
    private long outOfSyncMillis;
    private static final int FIRST_OBSERVER = 101;

    private String zxid = "0x400000007";
    private MemberStatus.Identity identity;
    private MemberStatus.@Nullable Configuration configuration;
    private MemberStatus.@Nullable Quorum quorum;
    private @Nullable List<MemberStatus.Voter> voters;
    private @Nullable List<MemberStatus.Learner> learners;
    private MemberStatus.@Nullable Metrics metrics;
    private MemberStatus.@Nullable ConfigFile file;
    private MemberStatus.@Nullable Rebalance rebalance;

    private MemberStatusBuilder(int myid) {
        this.myid = myid;
        this.identity = new MemberStatus.Identity("member", "0x" + myid, 1);
    }

    public static MemberStatusBuilder of(int myid) {
        return new MemberStatusBuilder(myid);
    }

    /// Returns a committed configuration whose voters all have their data.
    public static MemberStatus.Configuration voters(int size) {
        return members(size, 0);
    }

    /// Returns a committed configuration whose members all have their data.
    public static MemberStatus.Configuration members(int voters, int observers) {
        return new MemberStatus.Configuration(
                "0x100000001",
                false,
                IntStream.concat(
                                IntStream.rangeClosed(1, voters),
                                IntStream.range(FIRST_OBSERVER, FIRST_OBSERVER + observers))
                        .mapToObj(i ->
                                new MemberStatus.Member(
                                        i,
                                        i < FIRST_OBSERVER ? "participant" : "observer",
                                        "0x" + i,
                                        null,
                                        null))
                        .toList());
    }

    /// Sets the release and the hash of the active configuration.
    MemberStatusBuilder version(String release, String hash) {
        version = release;
        configHash = hash;
        return this;
    }

    public MemberStatusBuilder role(String is) {
        role = is;
        return this;
    }

    /// Sets leader and epoch. Null means no leader, and then the member does not serve.
    public MemberStatusBuilder follows(@Nullable Integer who, long inEpoch) {
        leader = who;
        epoch = inEpoch;
        serving = who != null;
        return this;
    }

    public MemberStatusBuilder outOfSync(long millis) {
        outOfSyncMillis = millis;
        return this;
    }

    public MemberStatusBuilder zxid(String logged) {
        zxid = logged;
        return this;
    }

    public MemberStatusBuilder identity(String state, String incarnation) {
        identity = new MemberStatus.Identity(state, incarnation, 1);
        return this;
    }

    public MemberStatusBuilder configuration(MemberStatus.@Nullable Configuration committed) {
        configuration = committed;
        return this;
    }

    public MemberStatusBuilder quorum(MemberStatus.@Nullable Quorum asLeader) {
        quorum = asLeader;
        return this;
    }

    MemberStatusBuilder voters(@Nullable List<MemberStatus.Voter> asLeader) {
        voters = asLeader;
        return this;
    }

    MemberStatusBuilder learners(@Nullable List<MemberStatus.Learner> asLeader) {
        learners = asLeader;
        return this;
    }

    MemberStatusBuilder metrics(MemberStatus.Metrics figures) {
        metrics = figures;
        return this;
    }

    MemberStatusBuilder file(MemberStatus.ConfigFile standing) {
        file = standing;
        return this;
    }

    MemberStatusBuilder rebalance(MemberStatus.Rebalance run) {
        rebalance = run;
        return this;
    }

    public MemberStatus build() {
        return new MemberStatus(
                myid,
                version,
                configHash,
                "id",
                role,
                leader,
                epoch,
                serving,
                false,
                outOfSyncMillis,
                new MemberStatus.Zxids(zxid),
                identity,
                configuration,
                quorum,
                voters,
                learners,
                null,
                List.of(),
                metrics,
                null,
                file,
                null,
                null,
                null,
                null,
                null,
                rebalance);
    }
}
