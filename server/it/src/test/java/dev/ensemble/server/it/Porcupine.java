package dev.ensemble.server.it;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.abort;

import com.fasterxml.jackson.jr.ob.JSON;

import dev.ensemble.server.testkit.Processes;
import dev.ensemble.server.testkit.Repository;

import java.io.IOException;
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
    static String check(List<ClientHistory.Request> history, Path file) throws IOException {
        var lines = new ArrayList<String>();
        for (ClientHistory.Request request : history) {
            lines.add(JSON.std.asString(request));
        }
        Files.write(file, lines);
        assumeAvailable();
        var result = Processes.run(go("run", ".").redirectInput(file.toFile()));
        assertEquals(0, result.code(), result.output());
        return result.output().strip();
    }

    private static void assumeAvailable() {
        try {
            var download = Processes.run(go("mod", "download"));
            if (download.code() != 0) {
                abort("cannot download Porcupine: " + download.output());
            }
        } catch (IOException e) {
            abort("Porcupine needs Go on the PATH: " + e.getMessage());
        }
    }

    private static ProcessBuilder go(String verb, String argument) {
        return new ProcessBuilder("go", verb, argument)
                .directory(Repository.file("server/it/src/test/porcupine").toFile());
    }
}
