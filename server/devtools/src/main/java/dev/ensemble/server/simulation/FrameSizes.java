package dev.ensemble.server.simulation;

import dev.ensemble.server.model.SizeEstimates;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.zab.FrameLimits;
import dev.ensemble.server.zab.Message;

/// Sizes of simulated frames, and the largest that a member accepts.
final class FrameSizes {
    /// Limits of every simulated member: those of the smallest `jute.maxbuffer`, so that small
    /// requests can exceed them.
    static final FrameLimits LIMITS = FrameLimits.of(1024);

    private static final byte[] SMALL = new byte[100];

    private FrameSizes() {}

    /// Returns a placeholder of about the length of the encoded transaction.
    static byte[] encoded(Txn txn) {
        long bytes = SizeEstimates.of(txn);
        return bytes <= FrameLimits.ALWAYS_FITS_BYTES ? SMALL : new byte[(int) bytes];
    }

    /// Returns whether every member accepts the frame, including those of the previous release.
    static boolean isAccepted(Message message) {
        if (message instanceof Message.CopiedEntries copy) {
            return isAccepted(copy.run());
        }
        long bytes =
                switch (message) {
                    case Message.Proposal proposal -> proposal.payload().bytes().length;
                    case Message.RepairEntries run ->
                            run.entries().stream()
                                    .mapToLong(each -> each.payload().bytes().length)
                                    .sum();
                    case Message.Forward forward ->
                            SizeEstimates.of(forward.request())
                                    + SizeEstimates.of(forward.identities());
                    case Message.Touched(long[] sessions, long _) -> 10L * sessions.length;
                    default -> 0;
                };
        return bytes <= LIMITS.maxSentBytes();
    }
}
