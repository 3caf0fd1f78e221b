package dev.ensemble.server.simulation;

import dev.ensemble.server.logfaults.DamagedLog;
import dev.ensemble.server.model.Payload;
import dev.ensemble.server.zab.Message;
import dev.ensemble.server.zab.RecentLog;

import org.jspecify.annotations.Nullable;

import java.util.Map;
import java.util.Objects;
import java.util.Set;

/// What startup recovery has removed from a damaged log, and keeps until the repair.
///
/// @param payloads of all entries that the log had, by zxid
/// @param intactZxids the entries in the suspect files that a search must be able to find
record SuspectLog(DamagedLog files, Map<Long, Payload> payloads, Set<Long> intactZxids) {
    Message.@Nullable RepairEntries search(long after, int bytes) {
        DamagedLog.Run run = files.searchSuspectFiles(after, bytes);
        return run == null
                ? null
                : new Message.RepairEntries(
                        run.previousZxid(),
                        run.zxids().stream()
                                .map(zxid ->
                                        new RecentLog.Entry(
                                                zxid, Objects.requireNonNull(payloads.get(zxid))))
                                .toList(),
                        run.committed());
    }
}
