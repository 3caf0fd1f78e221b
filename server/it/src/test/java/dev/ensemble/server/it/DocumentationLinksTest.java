package dev.ensemble.server.it;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.ensemble.server.testkit.Repository;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Checks that all files, headings, rules and classes that pages and sources name exist.
final class DocumentationLinksTest {
    private static final Path ROOT = Repository.file("");
    private static final Pattern LINK =
            Pattern.compile("\\]\\((?!https?:)([^)\\s#]*)(?:#([^)\\s]*))?\\)");
    private static final Pattern CODE_BLOCK = Pattern.compile("(?ms)^ *```.*?^ *```$");
    private static final Pattern HEADING = Pattern.compile("(?m)^#+ (.+)$");

    /// A page that a comment or message names by its path from the root or the test resources, with
    /// or without a heading.
    private static final Pattern CITED_PAGE =
            Pattern.compile("(?<![\\w/.\"-])((?:[\\w-]+/)*[\\w-]+\\.md)\\b(?:#([a-z][\\w-]*))?");

    /// Rules of `docs/dev/rules.md`: "safety rules 3 and 5", "safety 7", B9 or C16.
    private static final Pattern CITED_RULES =
            Pattern.compile("safety(?: rules?)?(?:(?:,| and| to)? \\d+)+|\\b[BC]\\d{1,2}\\b");

    private static final Pattern RULE_ID = Pattern.compile("[BC]?\\d+");

    /// A line break within a comment.
    private static final Pattern COMMENT_BREAK = Pattern.compile("\\R\\s*+///? ?");

    private static final Pattern RULE = Pattern.compile("(?m)^## (\\d+)\\. |^\\| ([BC]\\d+) \\|");

    /// A class or member that a page names: `StartupRecovery` or `Proposer.tick`.
    private static final Pattern NAMED_CODE =
            Pattern.compile("`(?:[a-z]+\\.)?([A-Z]\\w*[a-z]\\w*)(?:[.#](\\w+))?`");

    private static List<Path> pages() throws IOException {
        var pages = new ArrayList<Path>();
        for (String page :
                List.of(
                        "README.md",
                        "CHANGELOG.md",
                        "CONTRIBUTING.md",
                        "images/README.md",
                        "examples/README.md",
                        "examples/hosts/README.md",
                        "e2e/README.md")) {
            pages.add(ROOT.resolve(page));
        }
        try (Stream<Path> files = Files.walk(ROOT.resolve("docs"))) {
            files.filter(file -> file.toString().endsWith(".md")).forEach(pages::add);
        }
        return pages;
    }

    private static String text(Path page) throws IOException {
        return CODE_BLOCK.matcher(Files.readString(page)).replaceAll("");
    }

    /// Returns the anchors that GitHub and GitLab give to a page's headings.
    private static Set<String> anchors(Path page) throws IOException {
        return HEADING.matcher(text(page))
                .results()
                .map(heading -> heading.group(1).toLowerCase(Locale.ROOT))
                .map(heading -> heading.replaceAll("[^\\w\\- ]", "").replace(' ', '-'))
                .collect(Collectors.toSet());
    }

    private static boolean isBroken(Path page, MatchResult link) throws IOException {
        Path target = link.group(1).isEmpty() ? page : page.resolveSibling(link.group(1));
        return !Files.exists(target)
                || (link.group(2) != null && !anchors(target).contains(link.group(2)));
    }

    @Test
    void everyLinkLeadsToAFileAndAHeading() throws IOException {
        var broken = new ArrayList<String>();
        int links = 0;
        for (Path page : pages()) {
            for (MatchResult link : LINK.matcher(text(page)).results().toList()) {
                links++;
                if (isBroken(page, link)) {
                    broken.add(page + ": " + link.group());
                }
            }
        }
        assertFalse(links == 0, "no links were found");
        assertEquals(List.of(), broken);
    }

    /// Returns the text of each source file of all modules, by its path, with comments in one line.
    private static Map<Path, String> sources() throws IOException {
        var sources = new TreeMap<Path, String>();
        for (Path file : Repository.filesIn("src")) {
            if (isSource(file)) {
                sources.put(file, COMMENT_BREAK.matcher(Files.readString(file)).replaceAll(" "));
            }
        }
        return sources;
    }

    private static boolean isSource(Path file) {
        return file.toString().endsWith(".java") || file.toString().endsWith(".proto");
    }

    @Test
    void everyPageThatSourcesCiteExists() throws IOException {
        var broken = new ArrayList<String>();
        for (var source : sources().entrySet()) {
            for (MatchResult cited : CITED_PAGE.matcher(source.getValue()).results().toList()) {
                String module = source.getKey().toString().replaceFirst("/src/(main|test)/.*", "");
                Path resource = Path.of(module, "src/test/resources", cited.group(1));
                Path page = Files.exists(resource) ? resource : ROOT.resolve(cited.group(1));
                if (!Files.exists(page)
                        || (cited.group(2) != null && !anchors(page).contains(cited.group(2)))) {
                    broken.add(source.getKey() + ": " + cited.group());
                }
            }
        }
        assertEquals(List.of(), broken);
    }

    @Test
    void everyRuleThatSourcesCiteExists() throws IOException {
        Set<String> rules =
                RULE.matcher(Files.readString(ROOT.resolve("docs/dev/rules.md")))
                        .results()
                        .map(rule -> rule.group(1) == null ? rule.group(2) : rule.group(1))
                        .collect(Collectors.toSet());
        var broken = new ArrayList<String>();
        for (var source : sources().entrySet()) {
            for (MatchResult cited : CITED_RULES.matcher(source.getValue()).results().toList()) {
                List<MatchResult> ids = RULE_ID.matcher(cited.group()).results().toList();
                if (!ids.stream().map(MatchResult::group).allMatch(rules::contains)) {
                    broken.add(source.getKey() + ": " + cited.group());
                }
            }
        }
        assertEquals(List.of(), broken);
    }

    @Test
    void everythingThatPagesForDevelopersNameIsInTheCode() throws IOException {
        Set<String> words =
                sources().values().stream()
                        .flatMap(source -> Pattern.compile("\\W+").splitAsStream(source))
                        .collect(Collectors.toSet());
        var missing = new ArrayList<String>();
        for (Path page : pages()) {
            if (!page.startsWith(ROOT.resolve("docs/dev"))
                    && !page.startsWith(ROOT.resolve("e2e"))) {
                continue;
            }
            for (MatchResult named : NAMED_CODE.matcher(text(page)).results().toList()) {
                if (!words.contains(named.group(1))
                        || (named.group(2) != null && !words.contains(named.group(2)))) {
                    missing.add(page + ": " + named.group());
                }
            }
        }
        assertEquals(List.of(), missing);
    }
}
