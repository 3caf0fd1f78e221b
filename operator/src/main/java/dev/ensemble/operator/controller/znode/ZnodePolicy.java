package dev.ensemble.operator.controller.znode;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.EnsembleSpec;
import dev.ensemble.operator.api.EnsembleZnodeSpec.Quota;
import dev.ensemble.operator.api.NamespaceSelector;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;

/// What the owner of an `Ensemble` allows applications to do, by `spec.znodes`. Pure.
///
/// @param ownNamespace namespace of the `Ensemble`, which is not restricted except by quotas
record ZnodePolicy(String ownNamespace, EnsembleSpec.Znodes spec) {
    /// The one label of a namespace that is known without reading it.
    static final String NAME_LABEL = "kubernetes.io/metadata.name";

    static ZnodePolicy of(Ensemble ensemble) {
        return new ZnodePolicy(
                ensemble.getMetadata().getNamespace(),
                Objects.requireNonNullElse(
                        ensemble.specOrDefaults().znodes(), new EnsembleSpec.Znodes(null)));
    }

    /// Whether a namespace may use the ensemble.
    enum Admission {
        ADMITTED,
        DENIED,
        /// The answer depends on labels that the operator may not read. This neither grants access
        /// nor revokes it.
        UNKNOWN
    }

    /// @param labels reads the labels of a namespace; returns null if that is forbidden
    Admission admission(String namespace, Function<String, @Nullable Map<String, String>> labels) {
        NamespaceSelector selector = spec.namespaceSelector();
        if (namespace.equals(ownNamespace)) {
            return Admission.ADMITTED;
        }
        if (selector == null) {
            return Admission.DENIED;
        }
        Map<String, String> known = labels.apply(namespace);
        if (known != null) {
            return selector.selects(known) ? Admission.ADMITTED : Admission.DENIED;
        }
        Map<String, String> required = Objects.requireNonNullElse(selector.matchLabels(), Map.of());
        List<NamespaceSelector.Expression> expressions =
                Objects.requireNonNullElse(selector.matchExpressions(), List.of());
        List<NamespaceSelector.Expression> onName =
                expressions.stream().filter(each -> each.key().equals(NAME_LABEL)).toList();
        if (!required.getOrDefault(NAME_LABEL, namespace).equals(namespace)
                || !new NamespaceSelector(null, onName).selects(Map.of(NAME_LABEL, namespace))) {
            return Admission.DENIED;
        }
        return onName.size() == expressions.size()
                        && required.keySet().stream().allMatch(NAME_LABEL::equals)
                ? Admission.ADMITTED
                : Admission.UNKNOWN;
    }

    /// Returns whether a namespace may take a new path.
    boolean allowsPath(String namespace, String path) {
        return namespace.equals(ownNamespace)
                || isAtOrBelow(path, "/" + namespace)
                || (spec.extraPaths() != null
                        && spec.extraPaths().stream()
                                .anyMatch(each ->
                                        each.namespace().equals(namespace)
                                                && isAtOrBelow(path, each.path())));
    }

    private static boolean isAtOrBelow(String path, String root) {
        return path.equals(root) || path.startsWith(root + "/");
    }

    /// The quota in force.
    ///
    /// @param znodes null for no limit
    /// @param bytes null for no limit
    /// @param capped whether the application asked for more than `maxQuota`
    record Limits(@Nullable Long znodes, @Nullable Long bytes, boolean capped) {}

    /// Returns, for each limit, the requested value, else the default, and at most the maximum. A
    /// larger request is capped, not rejected, so that a new maximum also binds existing znodes.
    Limits limits(@Nullable Quota requested) {
        return new Limits(
                limit(requested, Quota::znodes),
                limit(requested, Quota::bytes),
                isCapped(requested, Quota::znodes) || isCapped(requested, Quota::bytes));
    }

    private @Nullable Long limit(@Nullable Quota requested, Function<Quota, @Nullable Long> field) {
        Long own = value(requested, field);
        Long wanted = own != null ? own : value(spec.defaultQuota(), field);
        Long max = value(spec.maxQuota(), field);
        return wanted == null || (max != null && max < wanted) ? max : wanted;
    }

    private boolean isCapped(@Nullable Quota requested, Function<Quota, @Nullable Long> field) {
        Long own = value(requested, field);
        return own != null && !own.equals(limit(requested, field));
    }

    private static @Nullable Long value(
            @Nullable Quota quota, Function<Quota, @Nullable Long> field) {
        return quota == null ? null : field.apply(quota);
    }
}
