package dev.ensemble.server.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.testkit.Repository;
import dev.ensemble.server.wire.OpCode;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;

/// Compares the tables in the documentation with the code.
final class DocumentationTest {
    private static final Pattern QUOTED = Pattern.compile("`([^`]+)`");

    /// Returns the names in the first column of the tables under a heading.
    static Set<String> names(String page, String heading) throws IOException {
        var names = new TreeSet<String>();
        for (String line : section(page, heading)) {
            if (line.startsWith("| `")) {
                String cell = line.substring(0, line.indexOf('|', 1));
                QUOTED.matcher(cell).results().forEach(name -> names.add(name.group(1)));
            }
        }
        return names;
    }

    private static List<String> section(String page, String heading) throws IOException {
        return section(Repository.file("docs/" + page), heading);
    }

    private static List<String> section(Path page, String heading) throws IOException {
        String text = Files.readString(page) + "\n## ";
        int from = text.indexOf("\n## " + heading + "\n");
        return text.substring(from, text.indexOf("\n## ", from + 1)).lines().toList();
    }

    @Test
    void everyOpcodeIsDocumented() throws IOException, IllegalAccessException {
        var known = new TreeSet<Integer>();
        for (Field field : OpCode.class.getFields()) {
            if (Modifier.isStatic(field.getModifiers())) {
                known.add(field.getInt(null));
            }
        }
        var told = new TreeSet<Integer>();
        names("clients.md", "Requests").forEach(number -> told.add(Integer.valueOf(number)));
        assertEquals(known, told);
    }

    /// Each figure has one source, so those in the README must be the same.
    @Test
    void readmeHasTheFiguresOfThePageAboutPerformance() throws IOException {
        List<String[]> all = rows(Files.readAllLines(Repository.file("docs/performance.md")));
        for (String[] row : rows(section(Repository.file("README.md"), "Performance"))) {
            assertTrue(
                    all.stream().anyMatch(each -> isIn(each[2], row[2]) && isIn(each[3], row[3])),
                    "docs/performance.md has other figures than README.md for: " + row[1].strip());
        }
    }

    /// Returns the cells of each row with figures.
    private static List<String[]> rows(List<String> lines) {
        return lines.stream()
                .filter(line -> line.matches("\\| [^-].*[0-9].*\\|.*[0-9].*\\|"))
                .map(line -> line.split("\\|", -1))
                .toList();
    }

    /// Returns whether a cell begins with this figure.
    private static boolean isIn(String cell, String figure) {
        return cell.strip().matches(Pattern.quote(figure.strip()) + "([,;].*)?");
    }
}
