package dev.ensemble.server.tool.diagnosis;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.time.ZonedDateTime;

final class TimesTest {
    @ParameterizedTest
    @CsvSource({
        "14:03, 2026-01-02T13:03:00Z",
        "9:05:07, 2026-01-02T08:05:07Z",
        "23:00, 2026-01-01T22:00:00Z",
        "2026-01-01 14:03:07.250, 2026-01-01T13:03:07.250Z",
        "2026-01-01T14:03:00Z, 2026-01-01T14:03:00Z",
        "10m, 10m",
        "25:00, 25:00"
    })
    void localTimesGetTheZoneOfTheCommand(String typed, String sent) {
        assertEquals(sent, Times.withZone(typed, ZonedDateTime.parse("2026-01-02T15:00+01:00")));
    }
}
