package dev.ensemble.server.zab.liveness;

/// One start of a member's process, as its hello reports it.
///
/// @param number start counter on the member's disk
/// @param process random number of the process; 0 if not reported
public record StartId(long number, long process) {
    /// Returns whether this start shows an older disk than the other start did.
    ///
    /// A copy of a disk that is one start old counts to the same number again, so two processes
    /// with equal numbers prove a copy as well. Reports of one process may arrive in any order and
    /// prove nothing.
    public boolean isBehind(StartId other) {
        if (process != 0 && process == other.process) {
            return false;
        }
        return number < other.number || (number == other.number && isOfOtherProcess(other));
    }

    /// Returns whether the two starts are known to belong to different processes.
    public boolean isOfOtherProcess(StartId other) {
        return process != 0 && other.process != 0 && process != other.process;
    }
}
