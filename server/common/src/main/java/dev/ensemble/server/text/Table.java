package dev.ensemble.server.text;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/// Aligns rows in columns, as `kubectl get` does. Control characters in cells become visible.
public final class Table {
    private final List<List<String>> rows = new ArrayList<>();
    private final boolean[] isRightAligned;

    /// @param headings a leading `>` aligns that column to the right
    public Table(String... headings) {
        isRightAligned = new boolean[headings.length];
        var first = new ArrayList<String>();
        for (int i = 0; i < headings.length; i++) {
            isRightAligned[i] = headings[i].startsWith(">");
            first.add(isRightAligned[i] ? headings[i].substring(1) : headings[i]);
        }
        rows.add(first);
    }

    /// @param cells one for each column; null is shown as a dash
    public void add(@Nullable Object... cells) {
        rows.add(
                Arrays.stream(cells)
                        .map(cell -> cell == null ? "-" : Text.visible(cell.toString()))
                        .toList());
    }

    public List<String> lines() {
        return lines("  ");
    }

    private List<String> lines(String gap) {
        int[] widths = new int[isRightAligned.length];
        for (List<String> row : rows) {
            Arrays.setAll(widths, i -> Math.max(widths[i], row.get(i).length()));
        }
        return rows.stream().map(row -> line(row, widths, gap)).toList();
    }

    /// Returns the lines with three spaces between columns, on which scripts that read `status` may
    /// split.
    public String text() {
        return String.join("\n", lines("   ")) + "\n";
    }

    private String line(List<String> row, int[] widths, String gap) {
        var line = new StringBuilder();
        for (int i = 0; i < widths.length; i++) {
            String cell = row.get(i);
            String padding = " ".repeat(widths[i] - cell.length());
            line.append(isRightAligned[i] ? padding + cell : cell + padding).append(gap);
        }
        return line.toString().stripTrailing();
    }
}
