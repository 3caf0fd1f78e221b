package dev.ensemble.server.tool.diagnosis;

import dev.ensemble.server.admin.api.HistoryJson;
import dev.ensemble.server.admin.api.Route;
import dev.ensemble.server.http.Json;
import dev.ensemble.server.text.Table;
import dev.ensemble.server.text.Text;
import dev.ensemble.server.tool.common.AdminClient;
import dev.ensemble.server.tool.common.AdminCommand;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.util.ArrayList;
import java.util.List;

/// The command `ensemble history`.
@Command(
        name = "history",
        mixinStandardHelpOptions = true,
        description =
                "Shows the changes of a znode, newest first: when, who, from where, and the value"
                        + " before and after.")
public final class HistoryCommand extends AdminCommand {
    private static final int MAX_PAGE = 500;
    private static final int SHOWN_CHARS = 32;

    @Parameters(paramLabel = "PATH", description = "The znode. It may have been deleted.")
    private String path = "/";

    @Option(
            names = {"-r", "--recursive"},
            description = "Also show all znodes below it.")
    private boolean recursive;

    @Option(names = "--deleted", description = "Show its deleted children instead.")
    private boolean deleted;

    @Option(
            names = "--since",
            paramLabel = "WHEN",
            description = "Only changes after " + Times.POINT + ".")
    private @Nullable String since;

    @Option(
            names = "--limit",
            paramLabel = "N",
            description = "How many changes to show; 50 by default.")
    private int limit = 50;

    @Override
    public Integer call() {
        return admin.run(client -> {
            if (limit < 1) {
                throw new IllegalArgumentException(
                        "invalid --limit '" + limit + "': expected a positive integer");
            }
            if (deleted && recursive) {
                throw new IllegalArgumentException("use only one of --deleted and --recursive");
            }
            var changes = new ArrayList<HistoryJson.ChangeEntry>();
            HistoryJson.ChangePage page = null;
            do {
                String target =
                        AdminClient.target(
                                deleted ? Route.DELETED.path() : Route.HISTORY.path(),
                                "path",
                                path,
                                "recursive",
                                recursive,
                                "since",
                                Times.withZone(since),
                                "limit",
                                Math.min(MAX_PAGE, limit - changes.size()),
                                "cursor",
                                page == null ? null : page.next());
                page = Json.parse(HistoryJson.ChangePage.class, client.get(target));
                changes.addAll(page.changes());
            } while (page.next() != null && changes.size() < limit);
            var all =
                    new HistoryJson.ChangePage(
                            path, page.member(), page.begin(), page.next(), changes);
            System.out.println(
                    admin.isJson()
                            ? Text.json(Json.indented(all))
                            : Text.lines(String.join("\n", lines(all))));
        });
    }

    private static List<String> lines(HistoryJson.ChangePage page) {
        var table =
                new Table(
                        "TIME",
                        "ZXID",
                        "OPERATION",
                        "PATH",
                        "WHO",
                        "FROM",
                        "SESSION",
                        "BEFORE",
                        "AFTER");
        for (HistoryJson.ChangeEntry change : page.changes()) {
            boolean isAcl = change.operation().equals("setAcl");
            table.add(
                    Times.text(change.timeMillis()),
                    change.zxid(),
                    change.operation(),
                    change.path(),
                    who(change.who()),
                    change.who().address(),
                    change.who().session(),
                    summary(change.before(), isAcl),
                    summary(change.after(), isAcl));
        }
        var lines =
                new ArrayList<>(page.changes().isEmpty() ? List.of("No changes.") : table.lines());
        lines.add("");
        if (page.next() != null) {
            lines.add("There may be older changes: raise --limit.");
        }
        if (page.changes().stream()
                .flatMap(change -> change.who().identities().stream())
                .anyMatch(name -> name.startsWith("digest:"))) {
            lines.add("A digest name is what the client sent; it is not verified.");
        }
        lines.add(Times.beginLine(page.member(), page.begin()));
        return lines;
    }

    private static @Nullable String who(HistoryJson.Who who) {
        String names = String.join(",", who.identities());
        if (who.via().equals("client")) {
            return names.isEmpty() ? null : names;
        }
        return names.isEmpty() ? "(" + who.via() + ")" : names + " (" + who.via() + ")";
    }

    private static @Nullable String summary(HistoryJson.@Nullable Znode znode, boolean isAcl) {
        if (znode == null) {
            return null;
        }
        return isAcl ? String.join(",", znode.acl()) : summary(znode.value());
    }

    static String summary(HistoryJson.Value value) {
        String text = value.text();
        if (text == null) {
            return value.base64() == null ? "null" : "(" + value.size() + " bytes, binary)";
        }
        String line = text.replace("\n", "\\n");
        return line.length() <= SHOWN_CHARS && !value.truncated()
                ? '"' + line + '"'
                : '"'
                        + line.substring(0, Math.min(line.length(), SHOWN_CHARS))
                        + "...\" ("
                        + value.size()
                        + " bytes)";
    }
}
