package dev.ensemble.server.bench.cluster;

import dev.ensemble.server.bench.cluster.DelayedNetwork.Link;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/// The partial partitions of "Omni-Paxos: Breaking the Barriers of Partial Connectivity" (EuroSys
/// 2023). Each is defined by the leader and one chosen follower.
public enum PartitionShape {
    /// All servers reach only the follower. The leader stays alive, but has no quorum.
    QUORUM_LOSS(5),

    /// The leader reaches nobody, and all others reach only the follower. Its log is outdated,
    /// because it lost the leader first.
    CONSTRAINED_ELECTION(5),

    /// The leader and the follower lose each other, and both still reach the third server.
    CHAINED(3);

    private final int voters;

    PartitionShape(int voters) {
        this.voters = voters;
    }

    public int voters() {
        return voters;
    }

    /// Returns the links that fail first, while writes continue.
    public List<Link> earlyCuts(int leader, int follower) {
        return this == CONSTRAINED_ELECTION ? List.of(new Link(leader, follower)) : List.of();
    }

    /// Returns the links that fail after the [#earlyCuts], all at once.
    public List<Link> cuts(int leader, int follower) {
        return switch (this) {
            case QUORUM_LOSS, CONSTRAINED_ELECTION -> linksWithout(follower);
            case CHAINED -> List.of(new Link(leader, follower));
        };
    }

    private List<Link> linksWithout(int hub) {
        List<Link> links = new ArrayList<>();
        for (int one = 1; one <= voters; one++) {
            for (int other = one + 1; other <= voters; other++) {
                if (one != hub && other != hub) {
                    links.add(new Link(one, other));
                }
            }
        }
        return links;
    }

    /// Returns the name on the command line, such as `quorum-loss`.
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
