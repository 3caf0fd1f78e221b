package dev.ensemble.server.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.ensemble.server.testkit.Programs;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Runs the model checker Spin: generates a verifier for a model, compiles it and runs it.
final class Spin {
    static final String NO_VIOLATION = "no violation";
    static final String INCOMPLETE = "incomplete search";

    private static final Pattern VIOLATION = Pattern.compile("assertion violated +(\\w+)");

    /// The verifier exits with 0 and reports no errors even when it has reached one of its limits.
    private static final Pattern LIMIT_REACHED =
            Pattern.compile("Search not completed|depth too small|MEMLIM|out of memory");

    /// @param verdict the name of the violated invariant, [#NO_VIOLATION] or [#INCOMPLETE]
    /// @param report the verifier's output, and the steps that lead to a violation
    record Result(String verdict, String report) {}

    private final Path model;
    private final Path directory;

    /// @param directory an empty directory for the generated files
    Spin(Path model, Path directory) {
        this.model = model;
        this.directory = directory;
    }

    static void assumeInstalled() {
        Programs.assumeInstalled("ENSEMBLE_REQUIRE_SPIN", "spin gcc libc6-dev", "spin", "gcc");
    }

    /// @param parameters preprocessor definitions such as `EPOCHS=2`
    /// @param optimization the compiler's level; optimizing takes longer than a short search
    Result check(List<String> parameters, int optimization, int maxDepth)
            throws IOException, InterruptedException {
        Files.copy(model, directory.resolve("model.pml"));
        spin(parameters, "-a");
        run(
                List.of(
                        "gcc",
                        "-O" + optimization,
                        "-w",
                        "-DSAFETY",
                        "-DNOREDUCE",
                        "-DNOCOMP",
                        "-DMEMLIM=8000",
                        "-o",
                        "pan",
                        "pan.c"));
        String report =
                run(List.of(directory.resolve("pan").toString(), "-n", "-w22", "-m" + maxDepth));
        Matcher violation = VIOLATION.matcher(report);
        if (violation.find()) {
            return new Result(violation.group(1), report + spin(parameters, "-t", "-T"));
        }
        boolean isExhaustive =
                report.contains("errors: 0\n") && !LIMIT_REACHED.matcher(report).find();
        return new Result(isExhaustive ? NO_VIOLATION : INCOMPLETE, report);
    }

    private String spin(List<String> parameters, String... options)
            throws IOException, InterruptedException {
        var command = new ArrayList<>(List.of("spin"));
        parameters.forEach(parameter -> command.add("-D" + parameter));
        command.addAll(List.of(options));
        command.add("model.pml");
        return run(command);
    }

    private String run(List<String> command) throws IOException, InterruptedException {
        Path log = directory.resolve("output");
        Process process =
                new ProcessBuilder(command)
                        .directory(directory.toFile())
                        .redirectErrorStream(true)
                        .redirectOutput(log.toFile())
                        .start();
        try {
            int exitCode = process.waitFor();
            String output = Files.readString(log, StandardCharsets.ISO_8859_1);
            assertEquals(0, exitCode, () -> String.join(" ", command) + "\n" + output);
            return output;
        } finally {
            process.destroyForcibly();
        }
    }
}
