package dev.ensemble.operator.resources;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;

import dev.ensemble.operator.api.Labels;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvFileSource;

import java.util.List;
import java.util.Objects;

/// An upgrade of the operator must restart no member. So for the recorded version of the pod
/// template, this build must render exactly what release 0.1.0 rendered.
final class ReleasedTemplatesTest {
    private static final ObjectMapper JSON =
            new ObjectMapper().enable(SerializationFeature.ORDER_MAP_ENTRIES_BY_KEYS);

    @ParameterizedTest(name = "version {0}: {4}")
    @CsvFileSource(resources = "/released-templates.txt", delimiter = '|', quoteCharacter = '~')
    void existingEnsembleKeepsItsPodsAndConfiguration(
            int version, String revision, String statefulSets, String zooCfg, String spec)
            throws InvalidSpecException, JsonProcessingException {
        RenderContext context = Specs.context(spec, version);
        EnsembleObjects objects = EnsembleObjects.of(context);
        String specs =
                JSON.writeValueAsString(
                        List.of(
                                objects.voterSet().getSpec(),
                                Objects.requireNonNull(objects.observerSet()).getSpec()));
        assertEquals(
                revision, objects.voterSet().getMetadata().getAnnotations().get(Labels.REVISION));
        assertEquals(statefulSets, ZooCfg.sha256(specs).substring(0, 16), specs);
        assertEquals(
                zooCfg,
                ZooCfg.sha256(context.zooCfg().text()).substring(0, 16),
                context.zooCfg()::text);
    }
}
