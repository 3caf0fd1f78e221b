package dev.ensemble.server.it;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.abort;

import com.fasterxml.jackson.jr.ob.JSON;

import dev.ensemble.server.testkit.Repository;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Checks a [ClientHistory] with Porcupine, a linearizability checker that shares no code with this
/// project. The model of a znode is in `server/it/src/test/porcupine/main.go`.
final class Porcupine {
    private Porcupine() {}

    /// Saves a history as `file` and checks it. Skips the test where Go or the Porcupine module is
    /// not available.
    ///
    /// @return the checker's output, whose last line is "Ok" if the history is linearizable
    static String check(List<ClientHistory.Request> history, Path file)
            throws IOException, InterruptedException {
        var lines = new ArrayList<String>();
        for (ClientHistory.Request request : history) {
            lines.add(JSON.std.asString(request));
        }
        Files.write(file, lines);
        assumeAvailable();
        Process checker = go("run", ".").redirectInput(file.toFile()).start();
        String output = output(checker);
        assertEquals(0, checker.waitFor(), output);
        return output;
    }

    private static void assumeAvailable() throws InterruptedException {
        try {
            Process download = go("mod", "download").start();
            String output = output(download);
            if (download.waitFor() != 0) {
                abort("cannot download Porcupine: " + output);
            }
        } catch (IOException e) {
            abort("Porcupine needs Go on the PATH: " + e.getMessage());
        }
    }

    private static ProcessBuilder go(String verb, String argument) {
        return new ProcessBuilder("go", verb, argument)
                .directory(Repository.file("server/it/src/test/porcupine").toFile())
                .redirectErrorStream(true);
    }

    private static String output(Process process) throws IOException {
        return new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
    }
}
