package dev.ensemble.server.zab.liveness;

import java.util.LinkedHashMap;
import java.util.SequencedMap;

/// Distinguishes a restart of a member from a second process that runs on a copy of its disk
/// (safety rule 9).
///
/// Both look alike at first: a new process has the incarnation of a member that is still linked.
/// But only one process can lock a disk, so the new one runs on a copy if the linked one is still
/// running after the new one has appeared. Processes are identified by the random ids in their
/// hellos.
///
/// Owned by the link thread.
public final class SecondProcesses {
    /// Limits the memory that a copy in a restart loop can take.
    private static final int MAX_REMEMBERED = 1000;

    private record Suspect(long linkedProcess, long appearedNanos) {}

    private final SequencedMap<Long, Suspect> suspects = new LinkedHashMap<>();
    private final SequencedMap<Long, Suspect> copies = new LinkedHashMap<>();

    /// Records that a process has appeared while an older one with its incarnation is linked.
    ///
    /// @return whether it was not a suspect before
    public boolean suspect(long process, long linkedProcess, long nowNanos) {
        Suspect known = suspects.get(process);
        if (known != null && known.linkedProcess() == linkedProcess) {
            return false;
        }
        remember(suspects, process, new Suspect(linkedProcess, nowNanos));
        return true;
    }

    /// Records that a linked process was running at the given time, or later.
    public void wasRunning(long linkedProcess, long atNanos) {
        suspects.forEach((process, suspect) -> {
            if (suspect.linkedProcess() == linkedProcess && atNanos - suspect.appearedNanos() > 0) {
                remember(copies, process, suspect);
            }
        });
        suspects.keySet().removeIf(copies::containsKey);
    }

    /// Returns whether a process is known to run on a copy. That remains true after the original
    /// stops.
    public boolean isCopy(long process) {
        return copies.containsKey(process);
    }

    private static void remember(SequencedMap<Long, Suspect> in, long process, Suspect suspect) {
        in.put(process, suspect);
        if (in.size() > MAX_REMEMBERED) {
            in.pollFirstEntry();
        }
    }
}
