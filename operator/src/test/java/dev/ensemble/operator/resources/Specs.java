package dev.ensemble.operator.resources;

import dev.ensemble.operator.api.EnsembleSpec;

import io.fabric8.kubernetes.client.utils.KubernetesSerialization;

/// Builds the input for rendering from a spec in YAML.
public final class Specs {
    private Specs() {}

    public static EnsembleSpec parse(String yaml) {
        return new KubernetesSerialization().unmarshal("---\n" + yaml, EnsembleSpec.class);
    }

    /// Returns the context of a formed ensemble `orders` with the newest pod template.
    static RenderContext context(String yaml) {
        return context(yaml, PodDefaults.NEWEST_TEMPLATE);
    }

    static RenderContext context(String yaml, int templateVersion) {
        EnsembleSpec spec = parse(yaml);
        var pods =
                new PodDefaults(templateVersion, "ensemble-server", "0.1.0", "IfNotPresent", "key");
        return new RenderContext(
                        "orders",
                        "shop",
                        "uid",
                        spec,
                        "id",
                        "2026-01-01T00:00:00Z",
                        spec.replicas(),
                        PvcTemplate.of(spec),
                        new RenderContext.OperatorDefaults(pods, "PEM", ""))
                .withObservers(spec.observers().replicas());
    }
}
