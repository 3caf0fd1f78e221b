package dev.ensemble.server.text;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class DurationsTest {
    @ParameterizedTest
    @CsvSource({"1s, 1", "0090s, 90", "15m, 900", "2h, 7200", "1d, 86400", "99999h, 359996400"})
    void parsesEveryUnit(String text, long seconds) {
        assertEquals(seconds, Durations.ofOption("--timeout", text, "99999h").toSeconds());
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "5", "0s", "-1s", "1.5m", "1m30s", "901s", "99999999999999999999d"})
    void errorNamesOptionValueAndRange(String text) {
        assertEquals(
                "invalid --last '" + text + "': expected a duration from 1s to 15m",
                assertThrows(
                                IllegalArgumentException.class,
                                () -> Durations.ofOption("--last", text, "15m"))
                        .getMessage());
    }
}
