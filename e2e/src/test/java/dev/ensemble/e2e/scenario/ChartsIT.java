package dev.ensemble.e2e.scenario;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.abort;

import dev.ensemble.e2e.harness.Helm;
import dev.ensemble.e2e.harness.Settings;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/// Renders the charts and compares them with golden files. Needs Helm, but no cluster.
///
/// The values for each golden file are next to it. Rendered files are saved in `target/charts`, to
/// be copied after an intended change.
class ChartsIT {
    /// Kubernetes version that Helm assumes, since it contacts no cluster.
    private static final String KUBERNETES = "1.34.0";

    private final Settings settings = Settings.of(System.getenv());
    private final Path golden = settings.home().resolve("e2e/src/test/resources/charts");
    private final List<Helm> found = new ArrayList<>();

    @BeforeEach
    void findHelm() {
        Helm.find(settings).ifPresent(found::add);
        if (found.isEmpty()) {
            String reason = "there is no Helm: " + String.join(" ", settings.helm());
            System.out.println("ChartsIT is skipped: " + reason);
            abort(reason);
        }
    }

    private Helm helm() {
        return found.getFirst();
    }

    private String chart(String name) {
        return settings.home().resolve("charts").resolve(name).toString();
    }

    private Helm.Outcome render(String chart, String... more) {
        var arguments =
                new ArrayList<>(
                        List.of(
                                "template",
                                "orders",
                                chart(chart),
                                "--namespace",
                                "shop",
                                "--kube-version",
                                KUBERNETES));
        Collections.addAll(arguments, more);
        return helm().run(arguments.toArray(String[]::new));
    }

    @ParameterizedTest
    @CsvSource({
        "ensemble-operator, default",
        "ensemble-operator, namespaced",
        "ensemble-operator, everything",
        "ensemble, default",
        "ensemble, custom",
    })
    void rendersAsTheGoldenFile(String chart, String name) throws IOException {
        Path values = golden.resolve(chart + "." + name + ".values.yaml");
        Helm.Outcome rendered = render(chart, "--values", values.toString());
        assertEquals(0, rendered.code(), rendered::errors);
        Path expected = golden.resolve(chart + "." + name + ".golden.yaml");
        Path kept = Files.createDirectories(settings.home().resolve("e2e/target/charts"));
        Files.writeString(kept.resolve(expected.getFileName()), rendered.output());
        assertEquals(
                Files.exists(expected) ? Files.readString(expected) : "",
                rendered.output(),
                () -> "%s differs; what was rendered is in %s".formatted(expected, kept));
    }

    @ParameterizedTest
    @ValueSource(strings = {"ensemble-operator", "ensemble"})
    void lintFindsNoFault(String chart) {
        Helm.Outcome linted =
                helm().run("lint", "--strict", "--kube-version", KUBERNETES, chart(chart));
        assertEquals(0, linted.code(), linted::output);
    }

    /// If Helm deleted a CRD with the chart, Kubernetes would delete every Ensemble.
    @Test
    void definitionsAreKeptWhenTheChartGoes() {
        Helm.Outcome with = render("ensemble-operator", "--show-only", "templates/crds.yaml");
        assertEquals(0, with.code(), with::errors);
        long definitions = count(with.output(), "kind: CustomResourceDefinition");
        assertTrue(definitions > 0, "there are definitions");
        assertEquals(definitions, count(with.output(), "helm.sh/resource-policy: keep"));
        Helm.Outcome without = render("ensemble-operator", "--set", "crds.install=false");
        assertEquals(0, count(without.output(), "kind: CustomResourceDefinition"));
    }

    @ParameterizedTest
    @CsvSource({
        "'', runbook: docs/troubleshooting.md#ensemblequorumlost",
        "https://git.example/docs/troubleshooting.md, runbook_url:"
                + " https://git.example/docs/troubleshooting.md#ensemblequorumlost",
        "https://wiki.example/troubleshooting/, runbook_url:"
                + " https://wiki.example/troubleshooting/#ensemblequorumlost",
        "https://git.example/operator/docs/runbooks, runbook_url:"
                + " https://git.example/docs/troubleshooting.md#ensemblequorumlost",
        "https://wiki.example/alerts/, runbook_url:"
                + " https://wiki.example/alerts/EnsembleQuorumLost.md",
    })
    void alertsNameTheirRunbook(String runbooks, String annotation) {
        Helm.Outcome rendered =
                render(
                        "ensemble-operator",
                        "--set",
                        "monitoring.rules=Always",
                        "--set",
                        "monitoring.runbooks=" + runbooks);
        assertEquals(0, rendered.code(), rendered::errors);
        assertEquals(1, count(rendered.output(), annotation), annotation);
    }

    /// OpenShift rejects user ids outside the range of the namespace. `install.yaml` and the OLM
    /// bundle are rendered without knowing the cluster, so the chart must never set any.
    @Test
    void operatorHasNoFixedUserId() {
        Helm.Outcome rendered = render("ensemble-operator");
        assertEquals(1, count(rendered.output(), "runAsNonRoot: true"), rendered::errors);
        assertFalse(rendered.output().matches("(?s).*runAs(User|Group).*"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"ensemble-operator", "ensemble"})
    void acceptsTheConditionOfAParentChart(String chart) {
        Helm.Outcome rendered = render(chart, "--set", "enabled=true");
        assertEquals(0, rendered.code(), rendered::errors);
    }

    private static long count(String text, String line) {
        return text.lines().filter(each -> each.strip().equals(line)).count();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "ensemble-operator | imagee.tag=1              | imagee",
                "ensemble-operator | image.digest=latest       | digest",
                "ensemble-operator | image.pullPolicy=Sometimes | pullPolicy",
                "ensemble-operator | watchNamespaces={UPPER}   | watchNamespaces",
                "ensemble-operator | replicas=-1               | replicas",
                "ensemble          | name=Upper                | name",
                "ensemble          | replicas=5                | replicas",
            })
    void invalidValuesAreRejectedByName(String chart, String value, String named) {
        Helm.Outcome rejected = render(chart, "--set", value);
        assertNotEquals(0, rejected.code(), "refused");
        assertTrue(rejected.errors().contains(named), rejected::errors);
    }

    @Test
    void oldKubernetesIsRejected() {
        Helm.Outcome rejected = render("ensemble-operator", "--kube-version", "1.28.0");
        assertNotEquals(0, rejected.code(), "refused");
        assertTrue(rejected.errors().contains("1.29"), rejected::errors);
    }
}
