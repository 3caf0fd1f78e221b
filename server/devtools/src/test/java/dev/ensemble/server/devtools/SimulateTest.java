package dev.ensemble.server.devtools;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.simulation.Mutation;
import dev.ensemble.server.tool.EnsembleCommand;

import org.junit.jupiter.api.Test;

import java.io.PrintWriter;
import java.io.StringWriter;

/// `ensemble simulate`, with a few fast seeds.
final class SimulateTest {
    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();

    private int simulate(String... args) {
        var all = new String[args.length + 1];
        all[0] = "simulate";
        System.arraycopy(args, 0, all, 1, args.length);
        return EnsembleCommand.commandLine()
                .setOut(new PrintWriter(out))
                .setErr(new PrintWriter(err))
                .execute(all);
    }

    @Test
    void exitsWithZeroIfAMutationIsNoticed() {
        assertEquals(0, simulate("--mutation", "acks-too-much", "--seeds", "20"));
        assertTrue(out.toString().startsWith("acks-too-much: noticed, seed "), out.toString());
    }

    /// A single voter copies no log, so no seed can reveal this mutation.
    @Test
    void exitsWithOneIfNoSeedNoticesTheMutation() {
        String mutation = "epoch-copied-without-log";
        assertEquals(1, simulate("--mutation", mutation, "--members", "1", "--seeds", "2"));
        assertEquals(mutation + ": not noticed by 2 seeds from 1\n", out.toString());
    }

    @Test
    void unknownMutationListsTheValidOnes() {
        assertEquals(2, simulate("--mutation", "everything"));
        assertTrue(err.toString().contains("--mutation everything: all, "), err.toString());
        for (Mutation each : Mutation.all()) {
            assertTrue(err.toString().contains(each.label()), each.label());
        }
    }

    @Test
    void printsTheNumberOfSeeds() {
        assertEquals(0, simulate("--seeds", "3", "--from", "7"), out::toString);
        assertTrue(out.toString().contains("3 seeds from 7 in "), out.toString());
    }

    @Test
    void rejectsZeroSeeds() {
        assertEquals(2, simulate("--seeds", "0"));
        assertTrue(err.toString().contains("--seeds 0: at least 1"), err.toString());
    }
}
