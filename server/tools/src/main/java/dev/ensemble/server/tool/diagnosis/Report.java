package dev.ensemble.server.tool.diagnosis;

import dev.ensemble.server.diagnosis.api.Finding;
import dev.ensemble.server.diagnosis.api.MissingMember;
import dev.ensemble.server.diagnosis.api.Units;
import dev.ensemble.server.text.Table;

import org.jspecify.annotations.Nullable;

import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/// Builds the text that a diagnosis command prints: sections with empty lines between them.
final class Report {
    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("HH:mm:ss.S", Locale.ROOT);
    private static final DateTimeFormatter DATE_AND_TIME =
            DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss.S", Locale.ROOT);

    private final List<String> lines = new ArrayList<>();

    /// Adds a section, unless it is empty.
    Report add(List<String> section) {
        if (!section.isEmpty() && !lines.isEmpty()) {
            lines.add("");
        }
        lines.addAll(section);
        return this;
    }

    Report add(String line) {
        return add(List.of(line));
    }

    /// Adds a table, or a sentence in its place if it has no rows.
    Report add(Table table, String ifEmpty) {
        List<String> rows = table.lines();
        return add(rows.size() > 1 ? rows : List.of(ifEmpty));
    }

    Report findings(List<Finding> findings) {
        return add(findings.stream().map(Finding::text).toList());
    }

    Report missing(List<MissingMember> missing) {
        return add(
                missing.stream()
                        .map(each ->
                                "Member "
                                        + each.member()
                                        + " is not included: "
                                        + each.reason()
                                        + ".")
                        .toList());
    }

    Report addIf(boolean condition, String line) {
        return condition ? add(line) : this;
    }

    List<String> lines() {
        return lines;
    }

    /// Returns a local time, with its date unless it is today.
    static String time(long millis) {
        ZonedDateTime time = Instant.ofEpochMilli(millis).atZone(ZoneId.systemDefault());
        return time.format(
                time.toLocalDate().equals(LocalDate.now(time.getZone())) ? TIME : DATE_AND_TIME);
    }

    static @Nullable String ago(@Nullable Long thenMillis, long nowMillis) {
        return thenMillis == null ? null : Units.duration(nowMillis - thenMillis) + " ago";
    }

    static @Nullable Integer member(int myid) {
        return myid == 0 ? null : Integer.valueOf(myid);
    }
}
