package dev.ensemble.server.status;

import dev.ensemble.server.loop.Checkpointer;
import dev.ensemble.server.loop.Scrubber;
import dev.ensemble.server.loop.Watchdog;
import dev.ensemble.server.store.Store;
import dev.ensemble.server.store.history.OldVersions;
import dev.ensemble.server.store.log.LogMetrics;

import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// What status readers and admin commands may see of a member's disk. They get no access to the
/// [Store] itself.
///
/// @param oldVersions accounts for the trees that backups and snapshots retain
public record StorageStatus(
        LogMetrics log,
        LongSupplier historyBytes,
        Supplier<Watchdog.DiskSpace> space,
        OldVersions oldVersions,
        Checkpointer checkpointer,
        Scrubber scrubber) {}
