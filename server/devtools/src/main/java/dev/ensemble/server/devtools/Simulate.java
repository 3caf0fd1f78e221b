package dev.ensemble.server.devtools;

import dev.ensemble.server.simulation.Coverage;
import dev.ensemble.server.simulation.Mutation;
import dev.ensemble.server.simulation.SeedRunner;
import dev.ensemble.server.simulation.core.Violation;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

import java.io.PrintWriter;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.LongStream;

/// `ensemble simulate`: runs simulated ensembles under faults, one for each seed.
@Command(
        name = "simulate",
        description = {
            "Runs whole ensembles on simulated disks, networks and clocks, one for"
                    + " each seed, with crashes, partitions and lost disks. Checks the safety"
                    + " invariants after every event.",
            "Ends with 1 at the first violated invariant and prints how to replay it."
        },
        mixinStandardHelpOptions = true)
final class Simulate implements Callable<Integer> {
    /// The result of one seed.
    private record Outcome(Optional<Violation> violation, Coverage coverage) {}

    /// Number of seeds that run in parallel before their results are checked.
    private static final int BATCH = 200;

    private static final int SEEDS_PER_PROGRESS_LINE = 10_000;

    @Spec private CommandSpec spec = CommandSpec.create();

    @Option(
            names = "--seeds",
            paramLabel = "N",
            description =
                    "Number of seeds (default: 100). As many run at the same time as"
                            + " there are processors.")
    private @Nullable Long seeds;

    @Option(
            names = "--from",
            paramLabel = "SEED",
            defaultValue = "1",
            description = "The first seed (default: 1).")
    private long from;

    @Option(
            names = "--members",
            paramLabel = "N",
            split = ",",
            description =
                    "Number of members, 1 to 9. Several numbers (1,3,5) are used in"
                            + " turn. By default each seed chooses its own.")
    private List<Integer> members = List.of();

    @Option(
            names = "--mutation",
            paramLabel = "NAME",
            description = {
                "Inject a deliberate fault, and end with 0 if an invariant notices it"
                        + " within the seeds (default: 10000). all: every fault, one after the"
                        + " other.",
                "Valid: all, ${COMPLETION-CANDIDATES}."
            },
            completionCandidates = Mutations.class)
    private @Nullable String mutation;

    /// The values of `--mutation`.
    static final class Mutations implements Iterable<String> {
        @Override
        public Iterator<String> iterator() {
            return Mutation.all().stream().map(Mutation::label).iterator();
        }
    }

    @Option(names = "--trace", description = "Print every event.")
    private boolean trace;

    @Override
    public Integer call() {
        if (seeds != null && seeds < 1) {
            throw rejected("--seeds " + seeds + ": at least 1");
        }
        for (int each : members) {
            if (each < 1 || each > 9) {
                throw rejected("--members " + each + ": 1 to 9");
            }
        }
        PrintWriter out = spec.commandLine().getOut();
        String name = mutation;
        if (name == null) {
            return run(seeds == null ? 100 : seeds, out);
        }
        List<Mutation> selected =
                Mutation.all().stream()
                        .filter(each -> name.equals("all") || name.equals(each.label()))
                        .toList();
        if (selected.isEmpty()) {
            throw rejected("--mutation " + name + ": all, " + String.join(", ", new Mutations()));
        }
        boolean noticed = true;
        for (Mutation each : selected) {
            noticed &= isNoticed(each, seeds == null ? 10_000 : seeds, out);
        }
        return noticed ? 0 : 1;
    }

    private ParameterException rejected(String message) {
        return new ParameterException(spec.commandLine(), message);
    }

    private boolean isNoticed(Mutation fault, long most, PrintWriter out) {
        for (long seed = from; seed < from + most; seed++) {
            Optional<Violation> violation =
                    new SeedRunner(membersOf(seed), fault).run(seed, trace ? out::println : null);
            if (violation.isPresent()) {
                String what = String.valueOf(violation.get().getMessage());
                out.printf("%s: noticed, %s%n", fault.label(), what.lines().findFirst().orElse(""));
                out.flush();
                return true;
            }
        }
        out.printf("%s: not noticed by %d seeds from %d%n", fault.label(), most, from);
        out.flush();
        return false;
    }

    private int run(long count, PrintWriter out) {
        long start = System.nanoTime();
        var coverage = new Coverage();
        // With `--trace` seeds run one at a time, so that events are printed in order and none
        // after a violation.
        int atOnce = trace ? 1 : BATCH;
        for (long next = from; next < from + count; next += atOnce) {
            long end = Math.min(from + count, next + atOnce);
            List<Outcome> outcomes =
                    LongStream.range(next, end)
                            .parallel()
                            .mapToObj(seed -> outcome(seed, out))
                            .toList();
            for (Outcome outcome : outcomes) {
                if (outcome.violation().isPresent()) {
                    print(out, outcome.violation().get());
                    return 1;
                }
                coverage.add(outcome.coverage());
            }
            if ((end - from) % SEEDS_PER_PROGRESS_LINE == 0 && end < from + count) {
                out.printf("%d seeds so far%n", end - from);
                out.flush();
            }
        }
        double seconds = (System.nanoTime() - start) / 1e9;
        out.print(coverage);
        out.printf(
                Locale.ROOT,
                "%d seeds from %d in %.1f s, no invariant violated%n",
                count,
                from,
                seconds);
        out.flush();
        return 0;
    }

    private Outcome outcome(long seed, PrintWriter out) {
        var run = new SeedRunner(membersOf(seed), Mutation.NONE);
        return new Outcome(run.run(seed, trace ? out::println : null), run.coverage());
    }

    private int membersOf(long seed) {
        return members.isEmpty()
                ? 0
                : members.get((int) Math.floorMod(seed, (long) members.size()));
    }

    private static void print(PrintWriter out, Violation violation) {
        out.println(violation.getMessage());
        if (violation.getCause() != null) {
            violation.getCause().printStackTrace(out);
        }
        out.flush();
    }
}
