package dev.ensemble.server.zab;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.Payload;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.model.Zxid;

import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

import java.util.ArrayList;
import java.util.List;

/// The log in memory, and how a learner's log is brought in sync with it.
class RecentLogTest {
    private static final Payload PAYLOAD =
            new Payload(new TxnHeader(0, 0, 0, 0, 0), new Txn.Rejected(Code.NO_NODE), new byte[10]);

    /// Returns a log after `base` with a number of transactions of some epochs.
    ///
    /// @param epochAndCount alternately an epoch and the number of its transactions
    private static RecentLog history(long base, long... epochAndCount) {
        RecentLog history = new RecentLog(base, 1000, 1 << 20);
        append(history, epochAndCount);
        return history;
    }

    private static void append(RecentLog history, long... epochAndCount) {
        for (int i = 0; i < epochAndCount.length; i += 2) {
            for (long n = 0; n < epochAndCount[i + 1]; n++) {
                long last = history.lastZxid();
                boolean same = Zxid.epoch(last) == epochAndCount[i];
                history.append(same ? last + 1 : Zxid.of(epochAndCount[i], 1), PAYLOAD);
            }
        }
    }

    private static long z(long epoch, long counter) {
        return Zxid.of(epoch, counter);
    }

    static List<Arguments> positions() {
        return List.of(
                Arguments.of("level", history(0, 1, 5), history(0, 1, 5), diff(z(1, 5))),
                Arguments.of("empty", history(0, 1, 5), history(0), diff(0)),
                Arguments.of("behind", history(0, 1, 5, 2, 3), history(0, 1, 3), diff(z(1, 3))),
                Arguments.of(
                        "behind at the end of an epoch",
                        history(0, 1, 5, 2, 3),
                        history(0, 1, 5),
                        diff(z(1, 5))),
                Arguments.of(
                        "a tail that was never committed",
                        history(0, 1, 5, 2, 3),
                        history(0, 1, 7),
                        trunc(z(1, 5))),
                // ZooKeeper has to send a snapshot here: one zxid does not show where the logs
                // agree (C14).
                Arguments.of(
                        "a tail of an epoch that the leader knows nothing of",
                        history(0, 1, 5, 3, 3),
                        history(0, 1, 4, 2, 2),
                        trunc(z(1, 4))),
                Arguments.of(
                        "a longer epoch in front of the unknown one",
                        history(0, 1, 5, 3, 3),
                        history(0, 1, 5, 2, 1),
                        trunc(z(1, 5))),
                Arguments.of(
                        "nothing in common but the beginning",
                        history(0, 2, 3),
                        history(0, 1, 2),
                        new CatchUp.Snap()),
                Arguments.of(
                        "behind what the leader holds in memory",
                        history(z(1, 100), 1, 5),
                        history(0, 1, 99),
                        new CatchUp.FromDisk(z(1, 99), false)),
                Arguments.of(
                        "behind what the leader holds in memory, with a tail of its own",
                        history(z(2, 100), 2, 5),
                        history(0, 2, 99, 3, 2),
                        new CatchUp.FromDisk(z(2, 99), true)),
                Arguments.of(
                        "at the edge of what the leader holds",
                        history(z(1, 100), 1, 5),
                        history(z(1, 100)),
                        diff(z(1, 100))),
                Arguments.of(
                        "blank, and the leader has forgotten its beginning",
                        history(z(1, 100), 1, 5),
                        history(0),
                        new CatchUp.Snap()));
    }

    private static CatchUp diff(long common) {
        return new CatchUp.Diff(common);
    }

    private static CatchUp trunc(long common) {
        return new CatchUp.Trunc(common);
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("positions")
    @DisplayName("b285: every position of a learner gets the right one of DIFF, TRUNC and SNAP")
    void findsWhereBothAgree(String what, RecentLog leader, RecentLog learner, CatchUp expected) {
        assertEquals(expected, leader.catchUp(learner.epochEnds(), learner.lastZxid()), what);
    }

    @Test
    @DisplayName("an entry after a gap is refused (B13, C12)")
    void rejectsHoles() {
        RecentLog history = history(0, 1, 2);
        assertThrows(IllegalStateException.class, () -> history.append(z(1, 4), PAYLOAD));
        assertThrows(IllegalStateException.class, () -> history.append(z(2, 2), PAYLOAD));
        assertThrows(IllegalStateException.class, () -> history.append(z(1, 2), PAYLOAD));
        assertEquals(z(1, 2), history.lastZxid());
    }

    @Test
    @DisplayName("committed entries cannot be truncated")
    void neverCutsWhatIsCommitted() {
        RecentLog history = history(0, 1, 5);
        history.commit(z(1, 3), _ -> {});
        assertThrows(IllegalStateException.class, () -> history.truncate(z(1, 2)));
        history.truncate(z(1, 3));
        assertEquals(z(1, 3), history.lastZxid());
        append(history, 2, 1);
        assertEquals(List.of(z(1, 3), z(2, 1)), history.epochEnds());
    }

    @Test
    @DisplayName("each committed entry is delivered once and in order, up to the log end")
    void commitsOnceInOrder() {
        RecentLog history = history(0, 1, 3, 2, 2);
        var delivered = new ArrayList<Long>();
        history.commit(z(1, 2), entry -> delivered.add(entry.zxid()));
        history.commit(z(1, 2), entry -> delivered.add(entry.zxid()));
        history.commit(z(9, 9), entry -> delivered.add(entry.zxid()));
        assertEquals(List.of(z(1, 1), z(1, 2), z(1, 3), z(2, 1), z(2, 2)), delivered);
        assertEquals(z(2, 2), history.committedZxid());
    }

    @Test
    @DisplayName("only committed entries are dropped from memory")
    void forgetsCommittedOnly() {
        RecentLog history = new RecentLog(0, 3, 1 << 20);
        append(history, 1, 5000);
        assertEquals(5000, history.uncommitted().size());
        history.commit(z(1, 4998), _ -> {});
        assertEquals(z(1, 4997), history.baseZxid());
        assertEquals(2, history.uncommitted().size());
        assertEquals(z(1, 5000), history.lastZxid());
        assertEquals(3, history.entriesAfter(history.baseZxid()).size());
    }
}
