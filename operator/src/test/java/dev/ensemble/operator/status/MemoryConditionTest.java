package dev.ensemble.operator.status;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.operator.plan.FactsBuilder;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.Objects;

final class MemoryConditionTest {
    @ParameterizedTest
    @CsvSource({
        "0, false, True TreeWithinLimit, 0 to 5 %",
        "79, false, True TreeWithinLimit, 75 to 80 %",
        "80, false, False TreeNearLimit, 80 to 85 %",
        "98, true, False TreeFull, 95 to 100 %"
    })
    void fullestMemberDecides(int percent, boolean full, String state, String text) {
        ConditionState condition =
                Objects.requireNonNull(
                        MemoryCondition.of(
                                FactsBuilder.of(3)
                                        .withTree(1, 0, false)
                                        .withTree(2, percent, full)
                                        .build()));
        assertEquals(state, condition.status() + " " + condition.reason());
        assertTrue(condition.message().contains(text), condition::message);
    }

    @ParameterizedTest
    @CsvSource({"10, False QuotasOvercommitted", "80, False TreeNearLimit"})
    void overcommittedQuotasAreReportedUntilTheTreeFills(int percent, String state) {
        ConditionState condition =
                Objects.requireNonNull(
                        MemoryCondition.of(
                                FactsBuilder.of(3)
                                        .withTree(1, percent, false)
                                        .withOvercommittedTree(2, percent)
                                        .build()));
        assertEquals(state, condition.status() + " " + condition.reason());
    }

    @Test
    void conditionIsMissingWhileNoMemberReportsItsUsage() {
        assertNull(MemoryCondition.of(FactsBuilder.of(3).build()));
    }
}
