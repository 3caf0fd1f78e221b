package dev.ensemble.server.tool.data;

import dev.ensemble.server.model.Zxid;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Option;

import java.time.Instant;
import java.util.concurrent.TimeUnit;

/// The option `--after-epoch` of commands that continue from old data in an epoch derived from the
/// clock.
final class AfterEpochOption {
    /// Difference between clocks that is not worth a warning.
    static final int TOLERATED_SKEW_SECONDS = 60;

    /// Epochs that the restored member uses at once: that of the restore and of its first election.
    private static final int FIRST_EPOCHS = 2;

    @Option(
            names = "--after-epoch",
            paramLabel = "EPOCH",
            description =
                    "An epoch that clients may have seen. The restored data gets a later one."
                            + " Needed only if a clock is or was wrong: by default the epoch"
                            + " comes from this host's clock.")
    private long afterEpoch;

    long value() {
        return afterEpoch;
    }

    /// Returns why no epoch can be chosen; null if one can.
    @Nullable String problem() {
        if (afterEpoch < 0 || afterEpoch > Zxid.MAX_CHOSEN_EPOCH) {
            return "--after-epoch " + afterEpoch + ": it must be 0 to " + Zxid.MAX_CHOSEN_EPOCH;
        }
        if (afterEpoch == 0 && Zxid.clockEpoch(System.currentTimeMillis()) == 0) {
            return "this host's clock shows "
                    + Instant.now()
                    + ", so zxids could be reused. Set the clock, or give the highest"
                    + " epoch that clients may have seen with --after-epoch";
        }
        return null;
    }

    /// Waits until the clock has passed the member's first epochs, so that even a restore that
    /// follows at once gets a higher one. Warns if the clock is too far behind for that.
    static void awaitClock(long epoch) throws InterruptedException {
        long nowMillis = System.currentTimeMillis();
        long lead = epoch - Zxid.clockEpoch(nowMillis);
        if (lead > TOLERATED_SKEW_SECONDS) {
            System.err.printf(
                    "WARNING: epoch %d is ahead of this host's clock. For a later restore, give"
                            + " the ensemble's last epoch with --after-epoch%n",
                    epoch);
        } else if (lead + FIRST_EPOCHS > 0) {
            TimeUnit.MILLISECONDS.sleep(
                    TimeUnit.SECONDS.toMillis(Math.min(lead, 0) + FIRST_EPOCHS) - nowMillis % 1000);
        }
    }
}
