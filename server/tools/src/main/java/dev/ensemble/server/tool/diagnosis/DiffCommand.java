package dev.ensemble.server.tool.diagnosis;

import dev.ensemble.server.admin.api.HistoryJson;
import dev.ensemble.server.admin.api.Route;
import dev.ensemble.server.http.Json;
import dev.ensemble.server.text.Text;
import dev.ensemble.server.tool.common.AdminClient;
import dev.ensemble.server.tool.common.AdminCommand;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.util.ArrayList;
import java.util.List;

/// The command `ensemble diff`.
@Command(
        name = "diff",
        mixinStandardHelpOptions = true,
        description = "Shows how a znode and all znodes below it differ from an earlier time.")
public final class DiffCommand extends AdminCommand {
    private static final int MAX_PAGE = 500;
    private static final int JSON_VALUE_BYTES = 64 << 10;

    @Parameters(
            paramLabel = "PATH",
            description = "The top of the subtree. It may have been deleted.")
    private String path = "/";

    @Option(
            names = "--at",
            required = true,
            paramLabel = "WHEN",
            description = "The earlier state: " + Times.POINT + ".")
    private String at = "";

    @Option(names = "--to", paramLabel = "WHEN", description = "The later state; now by default.")
    private @Nullable String to;

    @Option(
            names = "--limit",
            paramLabel = "N",
            description = "How many znodes to show; 1000 by default.")
    private int limit = 1000;

    @Override
    public Integer call() {
        return admin.run(client -> {
            if (limit < 1) {
                throw new IllegalArgumentException(
                        "invalid --limit '" + limit + "': expected a positive integer");
            }
            var differences = new ArrayList<HistoryJson.DiffEntry>();
            HistoryJson.DiffPage page = null;
            do {
                page =
                        Json.parse(
                                HistoryJson.DiffPage.class,
                                client.get(target(page, limit - differences.size())));
                differences.addAll(page.differences());
            } while (page.next() != null && differences.size() < limit);
            var all =
                    new HistoryJson.DiffPage(
                            path,
                            page.member(),
                            page.begin(),
                            page.at(),
                            page.to(),
                            page.next(),
                            differences);
            if (admin.isJson()) {
                System.out.println(Text.json(Json.indented(all)));
            } else {
                lines(all)
                        .forEach(line ->
                                System.out.println(Text.visible(line.replace("\t", "    "))));
            }
        });
    }

    /// Later pages compare the zxids of the first one.
    private String target(HistoryJson.@Nullable DiffPage previous, int left) {
        return AdminClient.target(
                Route.DIFF.path(),
                "path",
                path,
                "at",
                previous == null ? Times.withZone(at) : previous.at(),
                "to",
                previous == null ? Times.withZone(to) : previous.to(),
                "limit",
                Math.min(MAX_PAGE, left),
                "valueBytes",
                admin.isJson() ? JSON_VALUE_BYTES : null,
                "cursor",
                previous == null ? null : previous.next());
    }

    private static List<String> lines(HistoryJson.DiffPage page) {
        var lines = new ArrayList<String>();
        for (HistoryJson.DiffEntry entry : page.differences()) {
            lines.add(entry.change() + " " + entry.path());
            details(entry).forEach(line -> lines.add("    " + line));
        }
        int count = page.differences().size();
        lines.add(
                (count == 1 ? "1 znode differs" : count + " znodes differ")
                        + " between "
                        + page.at()
                        + " and "
                        + page.to()
                        + (page.next() == null ? "." : ", and more: raise --limit."));
        return lines;
    }

    private static List<String> details(HistoryJson.DiffEntry entry) {
        HistoryJson.Znode before = entry.before();
        HistoryJson.Znode after = entry.after();
        var lines = new ArrayList<String>();
        if (before != null
                && after != null
                && !before.describeKind().equals(after.describeKind())) {
            lines.add("kind: " + before.describeKind() + " -> " + after.describeKind());
        }
        if (before != null && after != null && !before.acl().equals(after.acl())) {
            lines.add(
                    "ACL: "
                            + String.join(",", before.acl())
                            + " -> "
                            + String.join(",", after.acl()));
        }
        if (entry.lines() != null) {
            lines.addAll(entry.lines());
        } else if (before == null
                || after == null
                || before.value().truncated()
                || !before.value().equals(after.value())) {
            if (before != null && before.value().size() > 0) {
                lines.add("-" + HistoryCommand.summary(before.value()));
            }
            if (after != null && after.value().size() > 0) {
                lines.add("+" + HistoryCommand.summary(after.value()));
            }
        }
        return lines;
    }
}
