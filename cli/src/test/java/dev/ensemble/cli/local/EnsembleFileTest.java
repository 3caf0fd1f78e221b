package dev.ensemble.cli.local;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.ensemble.server.tool.common.CommandFailure;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

final class EnsembleFileTest {
    private static final String HEAD =
            "apiVersion: ensemble.dev/v1alpha1\nkind: Ensemble\nmetadata: {name: orders}\n";

    @Test
    void sampleFileIsValid() {
        EnsembleFile sample = EnsembleFile.read(Path.of("..", "ensemble.yaml"));
        assertEquals(3, sample.spec().replicas());
        assertEquals("2000", sample.spec().settings().get("tickTime"));
    }

    @Test
    void missingFieldsHaveDefaults() {
        EnsembleFile file = EnsembleFile.parse("x.yaml", HEAD);
        assertEquals(3, file.spec().replicas());
        assertEquals("8Gi", file.spec().storage().log().size());
        assertEquals(15, file.spec().update().minReadySeconds());
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(
            delimiter = '|',
            value = {
                "spec: {replicas: 2}              | x.yaml: spec.replicas:" + " '2' is invalid",
                "spec: {replicas: many}           | spec.replicas: 'many' is invalid",
                "spec: {storage: {lgo: {}}}       | spec.storage.lgo: unknown field",
                "spec: {update: {strategy: Soon}} | expected Automatic, Manual",
                "spec: []                         | spec: wrong type (line"
                        + " 4); expected fields",
                "spec: {                          | spec: while parsing a flow node (line 4)",
                "spec: {jvm: {options: {a: b}}}   | spec.jvm.options: wrong"
                        + " type (line 4); expected a list",
            })
    void errorNamesTheFieldAndValidValues(String yaml, String says) {
        CommandFailure rejection =
                assertThrows(CommandFailure.class, () -> EnsembleFile.parse("x.yaml", HEAD + yaml));
        assertTrue(rejection.getMessage().contains(says), rejection.getMessage());
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(
            delimiter = '|',
            value = {
                "'apiVersion: v1'                         | apiVersion: 'v1'" + " is invalid",
                "'{apiVersion: ensemble.dev/v1alpha1, kind: Pod}' | kind:" + " 'Pod' is invalid",
                "'{apiVersion: ensemble.dev/v1alpha1, kind: Ensemble}' | metadata.name is missing",
            })
    void otherResourcesAreRejected(String yaml, String says) {
        CommandFailure rejection =
                assertThrows(CommandFailure.class, () -> EnsembleFile.parse("x.yaml", yaml));
        assertTrue(rejection.getMessage().contains(says), rejection.getMessage());
    }

    private static final String WRITTEN =
            "# Größe, for a trial\n"
                    + HEAD
                    + "spec:\n  replicas: 5\n  config:\n    tickTime: '1500'\n";

    static Stream<byte[]> encodings() {
        return Stream.of(
                WRITTEN.getBytes(UTF_8),
                ("\ufeff" + WRITTEN).getBytes(UTF_8),
                ("\ufeff" + WRITTEN).replace("\n", "\r\n").getBytes(UTF_16LE),
                WRITTEN.getBytes(UTF_16BE),
                WRITTEN.getBytes(ISO_8859_1),
                WRITTEN.replace("Größe", "数据").getBytes(Charset.forName("GBK")),
                WRITTEN.replace(": '", "\u00a0:\u00a0'")
                        .replace("  ", "\u00a0\u00a0")
                        .getBytes(UTF_8));
    }

    @ParameterizedTest
    @MethodSource("encodings")
    void fileIsReadInAnyEncoding(byte[] bytes, @TempDir Path dir) throws IOException {
        EnsembleFile file = EnsembleFile.read(Files.write(dir.resolve("e.yaml"), bytes));
        assertEquals(5, file.spec().replicas());
        assertEquals("1500", file.spec().settings().get("tickTime"));
    }

    @Test
    void valueThatIsNotUtf8IsRejectedWithItsLine(@TempDir Path dir) throws IOException {
        byte[] bytes = WRITTEN.replace("'1500'", "'15 # é'").getBytes(ISO_8859_1);
        Path path = Files.write(dir.resolve("e.yaml"), bytes);
        CommandFailure rejection =
                assertThrows(CommandFailure.class, () -> EnsembleFile.read(path));
        assertTrue(
                rejection.getMessage().contains(", line 8: a character is not valid UTF-8"),
                rejection.getMessage());
        CommandFailure text =
                assertThrows(CommandFailure.class, () -> EnsembleFile.parse("x", "kind:Ensemble"));
        assertTrue(
                text.getMessage().startsWith("x: not an Ensemble: expected fields"),
                text.getMessage());
    }

    @Test
    void malformedYamlIsExplained() {
        CommandFailure tab =
                assertThrows(
                        CommandFailure.class,
                        () -> EnsembleFile.parse("x", "metadata:\n\tname: a\n"));
        assertTrue(
                tab.getMessage().contains("Do not use \\t(TAB) for indentation"), tab.getMessage());
        assertTrue(tab.getMessage().endsWith(" (line 2)"), tab.getMessage());
    }
}
