package dev.ensemble.cli;

import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// Builds a Markdown page from plain text.
final class Markdown {
    /// Matches a code span, which needs no escaping, or a character that would be markup.
    private static final Pattern MARKUP = Pattern.compile("`[^`]*`|([*<\\[])");

    private final StringBuilder page = new StringBuilder();

    /// Appends a heading, a paragraph or a code block, unless it is empty.
    Markdown block(String markdown) {
        if (!markdown.isEmpty()) {
            page.append(page.isEmpty() ? "" : "\n").append(markdown).append('\n');
        }
        return this;
    }

    /// Appends a table, unless it has no rows.
    Markdown table(List<String> header, List<List<String>> rows) {
        return rows.isEmpty()
                ? this
                : block(
                        row(header)
                                + "\n|"
                                + " --- |".repeat(header.size())
                                + rows.stream()
                                        .map(cells -> "\n" + row(cells))
                                        .collect(Collectors.joining()));
    }

    private static String row(List<String> cells) {
        return cells.stream()
                .map(cell -> cell.replace("|", "\\|"))
                .collect(Collectors.joining(" | ", "| ", " |"));
    }

    /// Returns plain text as one line of Markdown.
    static String text(String... lines) {
        String line = String.join(" ", lines).replace("%n", " ").replaceAll("\\s+", " ").strip();
        return MARKUP.matcher(line)
                .replaceAll(match ->
                        Matcher.quoteReplacement(
                                (match.group(1) == null ? "" : "\\") + match.group()));
    }

    @Override
    public String toString() {
        return page.toString();
    }
}
