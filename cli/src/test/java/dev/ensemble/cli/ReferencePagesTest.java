package dev.ensemble.cli;

import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// Checks that the generated pages of the manual match the commands and the CRDs.
final class ReferencePagesTest {
    @Test
    void commandReferenceIsCurrent() throws IOException {
        assertCurrent("commands.md", CommandReference.page(Main.allCommands()));
    }

    @Test
    void crdReferenceIsCurrent() throws IOException {
        assertCurrent("crds.md", CrdReference.page(Path.of("..", "crds")));
    }

    private static void assertCurrent(String name, String expected) throws IOException {
        Path generated = Path.of("target", "declared", name);
        Files.createDirectories(generated.getParent());
        Files.writeString(generated, expected);
        assertTrue(
                expected.equals(Files.readString(Path.of("..", "docs", name))),
                "docs/%s is outdated; run: cp cli/%s docs/".formatted(name, generated));
    }
}
