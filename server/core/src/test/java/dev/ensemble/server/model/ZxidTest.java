package dev.ensemble.server.model;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.time.Instant;

final class ZxidTest {
    private static final long NOW = millis("2027-01-01");
    private static final long MINUTE = 60_000;

    private static long millis(String day) {
        return Instant.parse(day + "T00:00:00Z").toEpochMilli();
    }

    private static long restore(long backupEpoch, long backupMillis, long nowMillis) {
        return Zxid.epochAfterDataLoss(
                Zxid.reachableEpoch(backupEpoch, backupMillis, nowMillis), nowMillis);
    }

    @Test
    void eachRestoreIsAboveAllEarlierHistories() {
        long monday = NOW - 1440 * MINUTE;
        long first = restore(7, monday, NOW);
        long elected = first + 50;
        long recovered = Zxid.epochAfterDataLoss(elected, NOW + MINUTE);
        long newerBackup = restore(recovered + 1, NOW + 2 * MINUTE, NOW + 3 * MINUTE);
        long olderBackup = restore(7, monday, NOW + 4 * MINUTE);
        assertTrue(recovered > elected + 5, "above the epochs of the lost members");
        assertTrue(newerBackup > recovered + 50);
        assertTrue(olderBackup > newerBackup + 50);
    }

    @Test
    void backupAheadOfTheClockGetsAHigherEpochAtEachRestore() {
        long ahead = Zxid.clockEpoch(millis("2040-01-01"));
        long first = restore(ahead, NOW, NOW + MINUTE);
        assertTrue(first > ahead + 65_536);
        assertEquals(first + 60, restore(ahead, NOW, NOW + 2 * MINUTE));
    }

    @Test
    void quickElectionsLeaveTheEpochCloseToTheClock() {
        long known = Zxid.clockEpoch(NOW) + 3;
        long next = Zxid.epochAfterDataLoss(known, NOW);
        assertTrue(next > known && next < Zxid.clockEpoch(NOW + MINUTE));
    }

    @ParameterizedTest
    @ValueSource(strings = {"1969-01-01", "1970-01-01", "2019-12-31", "2084-01-01", "9999-01-01"})
    void implausibleClockIsIgnored(String day) {
        assertEquals(Zxid.epochAfterDataLoss(7), restore(7, NOW, millis(day)));
        long known = Zxid.clockEpoch(NOW) - 1000;
        assertEquals(Zxid.clockEpoch(NOW), restore(known, millis(day), NOW), "the backup's clock");
    }

    @Test
    void clockThatIsBehindTheBackupStillLeavesAGap() {
        long known = Zxid.clockEpoch(NOW);
        assertEquals(known + 65_537, restore(known, NOW, millis("2021-01-01")));
    }

    @Test
    void clockLeavesEpochsForDecades() {
        long epoch = Zxid.epochAfterDataLoss(7, millis("2083-01-01"));
        assertEquals(Zxid.clockEpoch(millis("2083-01-01")), epoch);
        assertTrue(epoch < Zxid.MAX_EPOCH - 100_000_000);
    }

    @Test
    void skipsManyEpochsAfterADataLoss() {
        assertEquals(65_537, Zxid.epochAfterDataLoss(0));
        assertEquals(65_544, Zxid.epochAfterDataLoss(7));
    }

    /// However high the known epoch is, some must remain for later elections.
    @ParameterizedTest
    @ValueSource(longs = {Integer.MAX_VALUE - 100_000L, Integer.MAX_VALUE - 10L})
    void leavesEpochsForLaterElections(long known) {
        long next = Zxid.epochAfterDataLoss(known);
        assertTrue(next > known && next < Zxid.MAX_EPOCH, () -> "epoch " + next);
        assertTrue(Zxid.of(next, Zxid.MAX_COUNTER) > Zxid.of(known, Zxid.MAX_COUNTER));
    }
}
