package dev.ensemble.operator.resources;

import dev.ensemble.operator.api.EnsembleSpec;
import dev.ensemble.operator.api.InheritedMetadata;
import dev.ensemble.operator.api.PodTemplate;

import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;

import org.jspecify.annotations.Nullable;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/// Labels and annotations that the user adds to the operator's objects. Where both set a key, the
/// operator's value wins.
public record ExtraMetadata(Map<String, String> labels, Map<String, String> annotations) {
    public static final ExtraMetadata NONE = new ExtraMetadata(Map.of(), Map.of());

    /// Annotations that list the keys which came from the spec. Server-side apply does not manage
    /// PVCs and Secrets, so a key that was removed from the spec would be indistinguishable from
    /// another tool's.
    private static final String LABEL_KEYS = "ensemble.dev/inherited-labels";

    private static final String ANNOTATION_KEYS = "ensemble.dev/inherited-annotations";

    /// Returns `spec.inheritedMetadata`.
    public static ExtraMetadata of(EnsembleSpec spec) {
        InheritedMetadata given = spec.inheritedMetadata();
        return given == null ? NONE : NONE.plus(given.labels(), given.annotations());
    }

    /// Returns the metadata for pods: `spec.podTemplate.metadata` over `spec.inheritedMetadata`.
    public static ExtraMetadata ofPods(EnsembleSpec spec) {
        PodTemplate.Metadata given =
                spec.podTemplate() == null ? null : spec.podTemplate().metadata();
        return given == null ? of(spec) : of(spec).plus(given.labels(), given.annotations());
    }

    /// Returns the part of an object's metadata that [#tracked] has added.
    public static ExtraMetadata trackedIn(ObjectMeta object) {
        return new ExtraMetadata(
                listed(object, LABEL_KEYS, object.getLabels()),
                listed(object, ANNOTATION_KEYS, object.getAnnotations()));
    }

    private ExtraMetadata plus(
            @Nullable Map<String, String> moreLabels,
            @Nullable Map<String, String> moreAnnotations) {
        return new ExtraMetadata(merged(labels, moreLabels), merged(annotations, moreAnnotations));
    }

    /// Returns a copy that also lists its keys in annotations, so that [#changesFor] can remove
    /// them.
    public ExtraMetadata tracked() {
        Map<String, String> lists = new TreeMap<>();
        if (!labels.isEmpty()) {
            lists.put(LABEL_KEYS, String.join(",", new TreeMap<>(labels).keySet()));
        }
        if (!annotations.isEmpty()) {
            lists.put(ANNOTATION_KEYS, String.join(",", new TreeMap<>(annotations).keySet()));
        }
        return plus(null, lists);
    }

    /// Returns a copy of the operator's metadata with these labels and annotations added.
    public ObjectMeta addTo(ObjectMeta own) {
        return new ObjectMetaBuilder(own)
                .withLabels(merged(labels, own.getLabels()))
                .withAnnotations(merged(annotations, own.getAnnotations()))
                .build();
    }

    /// Changes to an object's metadata, as in a JSON merge patch: null removes a key.
    public record Changes(
            Map<String, @Nullable String> labels, Map<String, @Nullable String> annotations) {
        public boolean isEmpty() {
            return labels.isEmpty() && annotations.isEmpty();
        }
    }

    /// Returns the changes after which an object has exactly this extra metadata. Keys that other
    /// tools have set are kept.
    public Changes changesFor(ObjectMeta object) {
        ExtraMetadata before = trackedIn(object).tracked();
        ExtraMetadata after = tracked();
        return new Changes(
                changes(orEmpty(object.getLabels()), before.labels, after.labels),
                changes(orEmpty(object.getAnnotations()), before.annotations, after.annotations));
    }

    private static Map<String, @Nullable String> changes(
            Map<String, String> present, Map<String, String> before, Map<String, String> after) {
        Map<String, @Nullable String> changes = new TreeMap<>();
        before.keySet().forEach(key -> changes.put(key, null));
        changes.putAll(after);
        changes.entrySet()
                .removeIf(each -> Objects.equals(each.getValue(), present.get(each.getKey())));
        return Collections.unmodifiableMap(changes);
    }

    private static Map<String, String> listed(
            ObjectMeta object, String list, @Nullable Map<String, String> all) {
        Map<String, String> found = new TreeMap<>(orEmpty(all));
        String keys = Objects.requireNonNullElse(orEmpty(object.getAnnotations()).get(list), "");
        found.keySet().retainAll(List.of(keys.split(",", -1)));
        return found;
    }

    private static Map<String, String> merged(
            Map<String, String> base, @Nullable Map<String, String> winning) {
        Map<String, String> all = new LinkedHashMap<>(base);
        all.putAll(orEmpty(winning));
        return all;
    }

    private static Map<String, String> orEmpty(@Nullable Map<String, String> map) {
        return map == null ? Map.of() : map;
    }
}
