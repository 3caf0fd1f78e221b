package dev.ensemble.operator.api;

import dev.ensemble.operator.api.SpecRules.Problem;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.regex.Pattern;

/// The part of [SpecRules] for the fields that shape the pods.
final class PodRules {
    private static final Pattern OPTION = Pattern.compile("-[^\\s\"'@]+");
    private static final Pattern TAGGED = Pattern.compile(":[^/]*$");

    private static final Pattern LABEL_VALUE =
            Pattern.compile("([A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?)?");
    private static final Pattern METADATA_KEY =
            Pattern.compile(
                    "([a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?");

    private PodRules() {}

    static void check(List<Problem> found, EnsembleSpec spec) {
        PodTemplate.PodSpec pod = spec.podTemplate() == null ? null : spec.podTemplate().spec();
        SpecRules.check(
                found,
                spec.resources() == null || pod == null || pod.resources() == null,
                "spec.resources",
                String.valueOf(spec.resources()),
                CelRules.ONE_RESOURCES_MESSAGE);
        jvm(found, spec.jvm());
        if (spec.image() != null) {
            image(found, spec.image(), spec.version());
        }
        if (spec.inheritedMetadata() != null) {
            inherited(found, spec.inheritedMetadata());
        }
        if (pod != null && pod.nodeSelector() != null) {
            pod.nodeSelector()
                    .keySet()
                    .forEach(key -> key(found, "spec.podTemplate.spec.nodeSelector", key));
        }
    }

    private static void image(
            List<Problem> found, EnsembleSpec.Image image, @Nullable String version) {
        if (image.repository() != null && image.digest() == null) {
            SpecRules.check(
                    found,
                    !TAGGED.matcher(image.repository()).find(),
                    "spec.image.repository",
                    image.repository(),
                    "registry and name alone, with the tag in spec.image.tag");
        }
        if (version != null) {
            SpecRules.check(
                    found,
                    image.tag() == null && image.digest() == null,
                    "spec.version",
                    version,
                    "either this, or spec.image.tag or spec.image.digest");
        }
    }

    /// The API server would reject every object of the ensemble that has an invalid label.
    private static void inherited(List<Problem> found, InheritedMetadata metadata) {
        String labels = "spec.inheritedMetadata.labels";
        String annotations = "spec.inheritedMetadata.annotations";
        if (metadata.labels() != null) {
            metadata.labels()
                    .forEach((key, value) -> {
                        key(found, labels, key);
                        SpecRules.check(
                                found,
                                !key.matches(CelRules.OWN_LABEL),
                                labels,
                                key,
                                "another key: " + CelRules.INHERITED_LABELS_MESSAGE);
                        SpecRules.check(
                                found,
                                value != null && LABEL_VALUE.matcher(value).matches(),
                                labels + "[" + key + "]",
                                String.valueOf(value),
                                "at most 63 letters, digits, '-', '_' and '.'");
                    });
        }
        if (metadata.annotations() != null) {
            for (String key : metadata.annotations().keySet()) {
                key(found, annotations, key);
                SpecRules.check(
                        found,
                        !key.startsWith("ensemble.dev/"),
                        annotations,
                        key,
                        "another key: " + CelRules.INHERITED_ANNOTATIONS_MESSAGE);
            }
        }
    }

    private static void key(List<Problem> found, String field, String key) {
        SpecRules.check(
                found,
                METADATA_KEY.matcher(key).matches(),
                field,
                key,
                "a key such as team or example.com/team");
    }

    private static void jvm(List<Problem> found, EnsembleSpec.Jvm jvm) {
        SpecRules.check(
                found,
                jvm.maxRAMPercentage() >= 10 && jvm.maxRAMPercentage() <= 90,
                "spec.jvm.maxRAMPercentage",
                jvm.maxRAMPercentage(),
                "10 to 90");
        if (jvm.options() != null) {
            for (String option : jvm.options()) {
                SpecRules.check(
                        found,
                        OPTION.matcher(option).matches(),
                        "spec.jvm.options",
                        option,
                        "an option that starts with '-', without white space, quote or '@'");
            }
        }
    }
}
