package dev.ensemble.server.shell;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class OlderSyntaxTest {
    @ParameterizedTest
    @CsvSource(
            textBlock =
                    """
                    get /a watch,                get -w /a
                    stat /a true,                stat -w /a
                    ls2 /a,                      ls -s /a
                    ls2 /a watch,                ls -s -w /a
                    rmr /a,                      deleteall /a
                    delete /a 3,                 delete -v 3 /a
                    set /a x -1,                 set -v -1 /a x
                    setAcl /a world:anyone:r 0,  setAcl -v 0 /a world:anyone:r
                    set /a 3,                    set /a 3
                    set /a two words,            set /a two words
                    get -s /a,                   get -s /a
                    delete -v 3 /a,              delete -v 3 /a
                    """)
    void translates(String typed, String current) {
        assertEquals(Arguments.split(current), OlderSyntax.translate(Arguments.split(typed)));
    }
}
