package dev.ensemble.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;

import static java.nio.charset.StandardCharsets.UTF_8;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import picocli.CommandLine;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;

/// Runs the completion script in bash.
final class CompletionTest {
    @TempDir Path directory;

    @BeforeEach
    void writeScript() throws Exception {
        var script = new StringWriter();
        CommandLine program = Main.commandLine().setOut(new PrintWriter(script, true));
        assertEquals(0, program.execute("completion"));
        Files.writeString(directory.resolve("script"), script.toString());
    }

    private Set<String> offers(String words, int word) throws Exception {
        Path errors = directory.resolve("errors");
        Process bash =
                new ProcessBuilder(
                                "bash",
                                "--norc",
                                "-c",
                                // `compopt` exists only during completion.
                                "compopt() { :; }; source "
                                        + directory.resolve("script")
                                        + "; COMP_WORDS=("
                                        + words
                                        + "); COMP_CWORD="
                                        + word
                                        + "; _complete_ensemble; printf '%s\\n'"
                                        + " \"${COMPREPLY[@]}\"")
                        .redirectError(errors.toFile())
                        .start();
        String text = new String(bash.getInputStream().readAllBytes(), UTF_8);
        assertEquals(0, bash.waitFor(), () -> "bash failed");
        assertEquals("", Files.readString(errors));
        var offers = new TreeSet<String>();
        text.lines().map(String::strip).forEach(offers::add);
        return offers;
    }

    @Test
    void commandsAndOptionsAreOffered() throws Exception {
        assertEquals(Set.of("serve"), offers("ensemble se", 1));
        assertEquals(Set.of("undo", "up"), offers("ensemble u", 1));
        assertEquals(Set.of("--port-base"), offers("ensemble up --port", 2));
        assertEquals(Set.of("transfer-leader"), offers("ensemble kubectl tr", 2));
        assertEquals(Set.of("--warm-up"), offers("ensemble bench --war", 2));
        assertEquals(Set.of("-client-configuration"), offers("ensemble cli -client", 2));
    }
}
