package dev.ensemble.operator.plan;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;

/// The plan of a migration: what a person does before the mirror takes ZooKeeper's place, and what
/// that changes.
///
/// @param ensemble name of the Ensemble
/// @param ensembleId id of its data
/// @param endpoint host and port of its Service for clients
/// @param servers the ZooKeeper servers
/// @param statefulSet name of the StatefulSet that runs them; null if unknown
public record MigrationPlan(
        String ensemble,
        String ensembleId,
        String endpoint,
        List<String> servers,
        @Nullable String statefulSet) {
    public MigrationPlan {
        servers = List.copyOf(servers);
    }

    /// Phases of a migration, as its status shows them.
    public enum Phase {
        /// The mirror does not run yet, or has no connection with ZooKeeper's leader.
        Pending,
        Copying,
        /// The mirror has all data and serves clients. A person may approve the plan.
        Mirroring,
        /// The plan is approved. Each attempt to cut is refused while ZooKeeper has clients.
        Cutting,
        Moved,
        /// A person has to change something.
        Failed
    }

    /// {@return the facts that an approval is about}
    public String basis() {
        List<String> facts = new ArrayList<>(List.of(ensembleId));
        facts.addAll(servers);
        return String.join("\n", facts);
    }

    /// {@return the plan for people}
    ///
    /// @param isCompared whether ZooKeeper's digest has confirmed the data
    public String describe(boolean isCompared) {
        return "Ensemble "
                + ensemble
                + " has all data of ZooKeeper"
                + (isCompared ? ", and its digest is equal" : "")
                + ". First let all clients connect to "
                + endpoint
                + " instead of ZooKeeper. Until the cutover their writes still"
                + " reach ZooKeeper. Then approve this plan: as soon as"
                + " ZooKeeper has no clients of its own, the Ensemble continues"
                + " on its own, with all data and sessions. Later writes to"
                + " ZooKeeper are lost, so then "
                + stopServers(servers, statefulSet);
    }

    /// {@return what a person has to do after the cut}
    ///
    /// @param statefulSet name of the StatefulSet that runs the servers; null if unknown
    public static String stopServers(List<String> servers, @Nullable String statefulSet) {
        return statefulSet == null
                ? "stop its servers: " + String.join(", ", servers)
                : "stop its servers: kubectl scale statefulset " + statefulSet + " --replicas=0";
    }
}
