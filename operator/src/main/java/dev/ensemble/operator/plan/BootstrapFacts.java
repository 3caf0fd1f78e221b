package dev.ensemble.operator.plan;

import org.jspecify.annotations.Nullable;

import java.util.List;

/// The source of a new ensemble's initial data, and the progress of loading it.
public sealed interface BootstrapFacts {
    /// The ensemble has formed, or it starts empty.
    record None() implements BootstrapFacts {}

    /// A Job restores a backup or a copied volume to the first member's volumes.
    ///
    /// @param pvcsExist whether all PVCs of the first member exist
    /// @param inUse name of the pod that uses the copied volume; null if none does
    record Restore(JobState job, boolean pvcsExist, @Nullable String inUse)
            implements BootstrapFacts {}

    /// One Job inspects the data of each stopped ZooKeeper server, and another imports the newest.
    ///
    /// @param pvcs names of the first member's PVCs
    /// @param pvcsExist whether all of them exist
    record Import(List<Source> sources, JobState job, List<String> pvcs, boolean pvcsExist)
            implements BootstrapFacts {}

    /// The first member mirrors a running ZooKeeper.
    ///
    /// @param name name of the EnsembleMigration; null if there is none
    /// @param hasServers whether the migration has found the ZooKeeper servers
    /// @param cutMayHaveBegun whether the migration is approved and holds its finalizer
    /// @param mirrorOutdated whether the mirror's pod differs from the pod template
    record Migration(
            @Nullable String name,
            boolean hasServers,
            boolean cutMayHaveBegun,
            boolean mirrorOutdated)
            implements BootstrapFacts {}

    /// The data of one ZooKeeper server.
    ///
    /// @param inUse name of the pod that uses its volumes; null if none does
    /// @param history the result of the inspection; null before it is complete, or if it is lost
    record Source(JobState inspection, @Nullable String inUse, @Nullable History history) {}

    /// How recent the data of a ZooKeeper server is.
    record History(long currentEpoch, long acceptedEpoch, long lastZxid) {}
}
