package dev.ensemble.server.tool.diagnosis;

import dev.ensemble.server.admin.api.HistoryJson;
import dev.ensemble.server.admin.api.Route;
import dev.ensemble.server.config.InvalidConfig;
import dev.ensemble.server.http.Json;
import dev.ensemble.server.http.JsonObject;
import dev.ensemble.server.text.Text;
import dev.ensemble.server.tls.TlsFailure;
import dev.ensemble.server.tool.common.AdminClient;
import dev.ensemble.server.tool.common.AdminCommand;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.Console;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/// The command `ensemble undo`.
@Command(
        name = "undo",
        mixinStandardHelpOptions = true,
        description = {
            "Restores deleted znodes at or below a path, with their data, ACLs and sequence"
                    + " counters.",
            "Shows a plan first, and changes nothing until you confirm it in the terminal or with"
                    + " --approve. Exits with 1 if a step of the plan was skipped."
        })
public final class UndoCommand extends AdminCommand {
    private static final int SHOWN_STEPS = 20;

    @Parameters(
            paramLabel = "PATH",
            description = "The top of the subtree. It may have been deleted.")
    private String path = "/";

    @Option(
            names = "--to",
            paramLabel = "WHEN",
            description = "The state to return to: " + Times.POINT + ", which is the default.")
    private String to = "last-delete";

    @Option(
            names = "--overwrite",
            description =
                    "Also reset the data, ACLs and kinds (persistent, container, TTL) of existing"
                            + " znodes.")
    private boolean overwrite;

    @Option(names = "--prune", description = "Also delete the znodes that were created since.")
    private boolean prune;

    @Option(
            names = "--approve",
            paramLabel = "PLAN",
            description =
                    "Apply the plan with this id. Give the same PATH, --overwrite and --prune as"
                        + " for the plan. Repeat the command to continue after an interruption.")
    private @Nullable String approved;

    @Override
    public Integer call() {
        return admin.run(client -> {
            String id = approved == null ? showPlan(client) : approved;
            if (id != null) {
                report(apply(client, id));
            }
        });
    }

    /// Returns the id of the plan if the user confirms it in the terminal.
    private @Nullable String showPlan(AdminClient client)
            throws InvalidConfig, TlsFailure, IOException {
        HistoryJson.Plan plan = plan(client, Times.withZone(to), null);
        while (plan.next() != null) {
            plan = merge(plan, plan(client, plan.to(), plan.next()));
        }
        if (admin.isJson()) {
            System.out.println(Text.json(Json.indented(plan)));
            return null;
        }
        lines(plan).forEach(line -> System.out.println(Text.visible(line)));
        Console terminal = Text.terminal();
        if (terminal == null || plan.counts().steps() == 0 || plan.blocked() != null) {
            return null;
        }
        if ("yes".equals(terminal.readLine("Or type 'yes' to apply it now: "))) {
            return plan.plan();
        }
        System.out.println("Nothing was changed.");
        return null;
    }

    private HistoryJson.Plan plan(
            AdminClient client, @Nullable String point, @Nullable String cursor)
            throws InvalidConfig, TlsFailure, IOException {
        return Json.parse(
                HistoryJson.Plan.class,
                client.post(Route.UNDO.path(), body(point, cursor).toString()));
    }

    private JsonObject body(@Nullable String point, @Nullable String cursor) {
        return new JsonObject()
                .put("path", path)
                .put("to", point)
                .put("overwrite", overwrite)
                .put("prune", prune)
                .put("cursor", cursor);
    }

    /// Keeps the id of the first part, so that everything changed since then is skipped.
    private static HistoryJson.Plan merge(HistoryJson.Plan first, HistoryJson.Plan rest) {
        HistoryJson.Counts a = first.counts();
        HistoryJson.Counts b = rest.counts();
        var counts =
                new HistoryJson.Counts(
                        a.create() + b.create(),
                        a.overwrite() + b.overwrite(),
                        a.delete() + b.delete(),
                        a.counter() + b.counter(),
                        a.bytes() + b.bytes());
        var kept =
                new HistoryJson.KeptCounts(
                        first.kept().changed() + rest.kept().changed(),
                        first.kept().newer() + rest.kept().newer(),
                        first.kept().ephemeral() + rest.kept().ephemeral());
        List<HistoryJson.Step> steps = first.steps().isEmpty() ? rest.steps() : first.steps();
        return new HistoryJson.Plan(
                first.plan(),
                first.path(),
                first.to(),
                first.toTimeMillis(),
                first.overwrite(),
                first.prune(),
                first.begin(),
                counts,
                kept,
                steps,
                counts.steps() - steps.size(),
                rest.next(),
                rest.blocked(),
                warnings(first).isEmpty() ? warnings(rest) : warnings(first));
    }

    private static List<String> warnings(HistoryJson.Plan plan) {
        return Objects.requireNonNullElse(plan.warnings(), List.of());
    }

    private static List<String> lines(HistoryJson.Plan plan) {
        var lines = new ArrayList<String>();
        HistoryJson.Counts counts = plan.counts();
        lines.add(
                "Return "
                        + plan.path()
                        + " to its state after "
                        + Times.text(plan.to(), plan.toTimeMillis())
                        + ":");
        lines.add("");
        List<HistoryJson.Step> shown = plan.steps().stream().limit(SHOWN_STEPS).toList();
        shown.forEach(step -> lines.add("  %-9s  %s".formatted(step.action(), step.path())));
        if (counts.steps() > shown.size()) {
            lines.add("  ... and " + (counts.steps() - shown.size()) + " more");
        }
        lines.add(counts.steps() == 0 ? "  nothing to do" : "");
        if (counts.steps() > 0) {
            lines.add(
                    "Plan: %d to create, %d to overwrite, %d to delete, %d sequence counters to raise; %d bytes."
                            .formatted(
                                    counts.create(),
                                    counts.overwrite(),
                                    counts.delete(),
                                    counts.counter(),
                                    counts.bytes()));
        }
        addKept(
                lines,
                plan.kept().changed(),
                "with other data, ACLs or kinds (--overwrite resets them)");
        addKept(lines, plan.kept().newer(), "created since (--prune deletes them)");
        addKept(lines, plan.kept().ephemeral(), "ephemeral, deleted since (never restored)");
        warnings(plan).forEach(each -> lines.add("WARNING: " + each + "."));
        if (plan.blocked() != null) {
            lines.add("This plan cannot be applied yet: " + plan.blocked() + ".");
        } else if (counts.steps() > 0) {
            lines.add("");
            lines.add("To apply it, run the same command with --approve " + plan.plan());
        }
        return lines;
    }

    private static void addKept(List<String> lines, long count, String why) {
        if (count > 0) {
            lines.add("Left as is: " + count + " " + why + ".");
        }
    }

    private HistoryJson.UndoResult apply(AdminClient client, String id)
            throws InvalidConfig, TlsFailure, IOException {
        var total = new HistoryJson.UndoResult(false, null, 0, 0, List.of(), "");
        while (!total.done()) {
            String reply;
            try {
                reply =
                        client.post(
                                Route.UNDO.path(),
                                body(to, total.next()).put("approve", id).toString());
            } catch (IOException e) {
                throw total.next() == null
                        ? e
                        : new IOException(
                                e.getMessage()
                                        + ". The undo is incomplete: run it again with --approve "
                                        + id,
                                e);
            }
            var part = Json.parse(HistoryJson.UndoResult.class, reply);
            List<HistoryJson.Skipped> skipped =
                    total.skipped().isEmpty() ? part.skipped() : total.skipped();
            total =
                    new HistoryJson.UndoResult(
                            part.done(),
                            part.next(),
                            total.applied() + part.applied(),
                            total.skippedCount() + part.skippedCount(),
                            skipped,
                            part.zxid());
            if (!total.done()) {
                System.err.println("Applied " + total.applied() + " steps so far.");
            }
        }
        return total;
    }

    private void report(HistoryJson.UndoResult result) throws IOException {
        if (admin.isJson()) {
            System.out.println(Text.json(Json.indented(result)));
        } else {
            result.skipped()
                    .forEach(each ->
                            System.out.println(
                                    Text.visible(
                                            "Skipped "
                                                    + each.path()
                                                    + ": "
                                                    + each.reason()
                                                    + ".")));
            System.out.println(
                    "Applied "
                            + result.applied()
                            + (result.applied() == 1 ? " step" : " steps")
                            + ", up to zxid "
                            + result.zxid()
                            + ".");
        }
        if (result.skippedCount() > 0) {
            throw new IOException(
                    "skipped "
                            + result.skippedCount()
                            + " of the plan's steps; a new plan shows what is left");
        }
    }
}
