package dev.ensemble.server.tool.diagnosis;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

import java.util.List;

final class TopCommandTest {
    @Test
    void frameCutsRowsWrapsSentencesAndLeavesTheLastLineFree() {
        assertEquals(
                "\033[H\033[KThe disk\n\033[K is slow\n\033[K.\n\033[K\n\033[KA  long \n\033[J",
                TopCommand.frame(
                        List.of("The disk is slow.", "", "A  long  row", "B  hidden"), 8, 6));
    }
}
