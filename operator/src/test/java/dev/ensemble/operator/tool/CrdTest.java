package dev.ensemble.operator.tool;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;

import io.fabric8.kubernetes.api.model.apiextensions.v1.CustomResourceColumnDefinition;
import io.fabric8.kubernetes.api.model.apiextensions.v1.CustomResourceDefinition;
import io.fabric8.kubernetes.api.model.apiextensions.v1.CustomResourceDefinitionVersion;
import io.fabric8.kubernetes.api.model.apiextensions.v1.JSONSchemaProps;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/// The checked-in CRDs match the classes in `api`.
final class CrdTest {
    private static final Path CHECKED_IN = Path.of("..", "crds", "ensembles.ensemble.dev-v1.yaml");

    private static Path checkedIn(String file) {
        return Path.of("..", "crds", file);
    }

    static Set<String> files() {
        return CrdMain.FILES.keySet();
    }

    @ParameterizedTest
    @MethodSource("files")
    void checkedInDefinitionIsCurrent(String file) throws IOException {
        assertEquals(
                CrdMain.definition(Objects.requireNonNull(CrdMain.FILES.get(file))),
                Files.readString(checkedIn(file)),
                "crds/ is out of date; write it anew with CrdMain (CONTRIBUTING.md)");
    }

    /// Helm reads only files in the chart's own directory, so the chart needs a copy.
    @ParameterizedTest
    @MethodSource("files")
    void chartHasTheSameDefinition(String file) throws IOException {
        assertEquals(
                Files.readString(checkedIn(file)),
                Files.readString(Path.of("..", "charts/ensemble-operator/crds-source", file)));
    }

    /// Argo CD would keep reapplying such a CRD.
    @ParameterizedTest
    @MethodSource("files")
    void definitionHasNoFieldsThatTheApiServerDrops(String file) throws IOException {
        List<String> said =
                Files.readAllLines(checkedIn(file)).stream()
                        .map(String::strip)
                        .filter(
                                List.of("priority: 0", "default: null", "nullable: false")
                                        ::contains)
                        .toList();
        assertEquals(List.of(), said);
    }

    /// `kubectl apply` stores the whole object in an annotation, which is limited to 262,144 bytes.
    @Test
    void definitionIsSmallEnoughForKubectlApply() throws IOException {
        assertTrue(Files.size(CHECKED_IN) < 128 * 1024, "bytes: " + Files.size(CHECKED_IN));
    }

    @Test
    void columnsAreInOrder() throws IOException {
        List<String> normal =
                version(CHECKED_IN).getAdditionalPrinterColumns().stream()
                        .filter(column -> column.getPriority() == null || column.getPriority() == 0)
                        .map(CustomResourceColumnDefinition::getName)
                        .toList();
        assertEquals(
                List.of("READY", "LEADER", "QUORUM", "CANLOSE", "VERSION", "PHASE", "AGE"), normal);
    }

    @ParameterizedTest
    @MethodSource("files")
    void everyFieldHasADescription(String file) throws IOException {
        List<String> without = new ArrayList<>();
        JSONSchemaProps root = version(checkedIn(file)).getSchema().getOpenAPIV3Schema();
        collect("", root, without);
        assertEquals(List.of(), without);
    }

    /// `kubectl wait`, Argo CD and clients that parse times rely on this.
    @ParameterizedTest
    @MethodSource("files")
    void statusFollowsTheConventions(String file) throws IOException {
        JSONSchemaProps status =
                property(version(checkedIn(file)).getSchema().getOpenAPIV3Schema(), "status");
        JSONSchemaProps conditions = property(status, "conditions");
        assertEquals("map", conditions.getXKubernetesListType());
        assertEquals(List.of("type"), conditions.getXKubernetesListMapKeys());
        JSONSchemaProps condition = conditions.getItems().getSchema();
        assertEquals(
                List.of("lastTransitionTime", "message", "reason", "status", "type"),
                condition.getRequired());
        assertEquals(
                List.of("False", "True", "Unknown"),
                property(condition, "status").getEnum().stream().map(JsonNode::asText).toList());
        assertEquals(List.of(), timesWithoutFormat("status", status));
    }

    private static JSONSchemaProps property(JSONSchemaProps schema, String name) {
        return Objects.requireNonNull(schema.getProperties().get(name), name);
    }

    private static List<String> timesWithoutFormat(String path, JSONSchemaProps schema) {
        List<String> found = new ArrayList<>();
        boolean isTime =
                String.valueOf(schema.getDescription())
                        .matches("(When|Point in time|Scheduled time) .*");
        if ("string".equals(schema.getType()) && isTime != "date-time".equals(schema.getFormat())) {
            found.add(path);
        }
        if (schema.getProperties() != null) {
            schema.getProperties()
                    .forEach((name, each) ->
                            found.addAll(timesWithoutFormat(path + "." + name, each)));
        }
        if (schema.getItems() != null) {
            found.addAll(timesWithoutFormat(path + "[]", schema.getItems().getSchema()));
        }
        return found;
    }

    private static void collect(String path, JSONSchemaProps schema, List<String> without) {
        if (schema.getDescription() == null) {
            without.add(path);
        }
        if (schema.getProperties() != null) {
            schema.getProperties()
                    .forEach((name, each) -> collect(path + "." + name, each, without));
        }
        if (schema.getItems() != null && schema.getItems().getSchema().getProperties() != null) {
            schema.getItems()
                    .getSchema()
                    .getProperties()
                    .forEach((name, each) -> collect(path + "[]." + name, each, without));
        }
    }

    private static CustomResourceDefinitionVersion version(Path file) throws IOException {
        return new KubernetesSerialization()
                .unmarshal(Files.readString(file), CustomResourceDefinition.class)
                .getSpec()
                .getVersions()
                .getFirst();
    }

    /// Flux and `helm --wait` count a resource without `observedGeneration` as ready.
    @ParameterizedTest
    @MethodSource("files")
    void newResourceIsNotObservedYet(String file) throws IOException {
        JSONSchemaProps status =
                property(version(checkedIn(file)).getSchema().getOpenAPIV3Schema(), "status");
        assertEquals("{\"observedGeneration\":-1}", status.getDefault().toString());
        assertEquals(List.of(), status.getRequired(), "the default must be valid");
    }

    @ParameterizedTest
    @MethodSource("files")
    void kubectlDeleteAllDoesNotReachTheResource(String file) throws IOException {
        assertEquals(
                List.of("ensemble-dev"),
                new KubernetesSerialization()
                        .unmarshal(
                                Files.readString(checkedIn(file)), CustomResourceDefinition.class)
                        .getSpec()
                        .getNames()
                        .getCategories());
    }
}
