package dev.ensemble.server.tool.diagnosis;

import dev.ensemble.server.diagnosis.api.TreePage;
import dev.ensemble.server.diagnosis.api.Units;
import dev.ensemble.server.text.Table;
import dev.ensemble.server.tool.common.AdminClient;
import dev.ensemble.server.tool.common.AdminCommand;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.util.List;
import java.util.function.DoubleFunction;

/// `ensemble du`: the sizes of a znode's subtrees, and which have grown.
@Command(
        name = "du",
        description =
                "Shows the largest subtrees below a znode, and which have grown or shrunk in the"
                        + " last 15 minutes.",
        mixinStandardHelpOptions = true)
public final class DuCommand extends AdminCommand {
    @Parameters(arity = "0..1", paramLabel = "PATH", description = "The znode; / by default.")
    private String path = "/";

    @Option(
            names = "--sort",
            paramLabel = "ORDER",
            description = "znodes (the default), bytes, name, modified or sequence.")
    private String order = "znodes";

    @Option(
            names = "--filter",
            paramLabel = "TEXT",
            description = "Shows only children whose name contains this text.")
    private @Nullable String filter;

    @Option(
            names = "--limit",
            paramLabel = "N",
            description = "The number of children, up to 1000; 20 by default.")
    private int limit = 20;

    @Override
    public Integer call() {
        return admin.print(
                AdminClient.target(
                        "/v1/tree", "path", path, "sort", order, "filter", filter, "limit", limit),
                TreePage.class,
                DuCommand::format);
    }

    private static List<String> format(TreePage page) {
        var table = new Table(">ZNODES", ">CHANGE", ">DATA", ">CHANGE", "PATH");
        add(table, page.znode());
        page.children().forEach(child -> add(table, child));
        var changes = new Table(">ZNODES", ">DATA", "IN THE LAST", "LARGEST CHANGES");
        for (TreePage.Change change : page.changes()) {
            changes.add(
                    signed(change.znodes(), Units::number),
                    signed(change.bytes(), Units::bytes),
                    Units.duration(page.timeMillis() - change.sinceMillis()),
                    change.path());
        }
        return new Report()
                .findings(page.findings())
                .add(table.lines())
                .addIf(
                        page.next() != null,
                        "Showing "
                                + page.children().size()
                                + " of "
                                + Units.number(page.matching())
                                + " children.")
                .addIf(
                        !page.complete(),
                        "The search reached its time limit, so some children are missing.")
                .add(page.changes().isEmpty() ? List.of() : changes.lines())
                .lines();
    }

    private static void add(Table table, TreePage.Entry entry) {
        if (entry.readable()) {
            table.add(
                    Units.number((double) entry.znodes()),
                    signed(entry.znodesChange(), Units::number),
                    Units.bytes((double) entry.bytes()),
                    signed(entry.bytesChange(), Units::bytes),
                    entry.path());
        } else {
            table.add(null, null, null, null, entry.path() + " (permission denied)");
        }
    }

    private static @Nullable String signed(@Nullable Long change, DoubleFunction<String> unit) {
        return change == null || change == 0
                ? null
                : (change > 0 ? "+" : "") + unit.apply(change.doubleValue());
    }
}
