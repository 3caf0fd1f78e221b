package dev.ensemble.server.simulation;

import dev.ensemble.server.simulation.core.Violation;

import org.jspecify.annotations.Nullable;

import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/// Runs seeds one after the other and adds up their coverage.
public final class SeedRunner {
    private final int members;
    private final Mutation mutation;
    private final Set<Fault> only;
    private final Coverage coverage = new Coverage();

    /// @param members size of each ensemble; 0: chosen by the seed
    public SeedRunner(int members, Mutation mutation) {
        this(members, mutation, mutation.shownBy());
    }

    /// @param only the faults to inject; empty: chosen by each seed
    SeedRunner(int members, Mutation mutation, Set<Fault> only) {
        this.members = members;
        this.mutation = mutation;
        this.only = only;
    }

    /// Runs one seed.
    ///
    /// @param live receives each event as text; null: no such output
    /// @return the violated invariant; empty if all held
    public Optional<Violation> run(long seed, @Nullable Consumer<String> live) {
        try {
            coverage.add(new Simulation(seed, members, mutation, only, live).run());
            return Optional.empty();
        } catch (Violation violation) {
            return Optional.of(violation);
        }
    }

    public Coverage coverage() {
        return coverage;
    }
}
