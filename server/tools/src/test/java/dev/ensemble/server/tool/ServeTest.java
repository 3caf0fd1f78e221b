package dev.ensemble.server.tool;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

import dev.ensemble.server.config.KeyReference;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import picocli.CommandLine;

import java.util.Objects;

/// The arguments of `serve`. Parsing them without picocli gives the same result as picocli.
final class ServeTest {
    @Test
    void keysAreListedWithoutAFile() {
        CommandRun listed = CommandRun.of("serve", "--keys", "tickTime");
        assertEquals(0, listed.code(), listed.output());
        assertEquals(KeyReference.describe("tickTime"), listed.output());
        assertEquals(2, CommandRun.of("serve").code());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "serve zoo.cfg",
                "serve zoo.cfg --myid 3",
                "serve /etc/ensemble/zoo.cfg --first-myid 1 --pod-index 2",
                "serve zoo.cfg --pod-index 0 --first-myid 5 --recovery a,1,0x100000002",
                "serve zoo.cfg --recovery a,1,2 --myid 1"
            })
    void parsesUsualArguments(String line) {
        String[] args = line.split(" ", -1);
        Serve plain = Serve.parseWithoutLibrary(args);
        CommandLine all = EnsembleCommand.commandLine();
        all.parseArgs(args);
        Serve read = Objects.requireNonNull(all.getSubcommands().get("serve")).getCommand();
        assertNotNull(plain);
        assertEquals(read.file, plain.file);
        assertEquals(read.myid(), plain.myid());
        assertEquals(read.recovery, plain.recovery);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "serve",
                "serve --help",
                "serve --myid 1",
                "serve zoo.cfg --myid",
                "serve zoo.cfg --myid one",
                "serve zoo.cfg --myid -1",
                "serve zoo.cfg --myid=1",
                "serve zoo.cfg --myid 1 --myid 2",
                "serve zoo.cfg --first-myid 1",
                "serve zoo.cfg --myid 1 --first-myid 1 --pod-index 0",
                "serve zoo.cfg --port 1",
                "serve @file",
                "cli ls"
            })
    void leavesOtherArgumentsToPicocli(String line) {
        assertNull(Serve.parseWithoutLibrary(line.split(" ", -1)));
    }
}
