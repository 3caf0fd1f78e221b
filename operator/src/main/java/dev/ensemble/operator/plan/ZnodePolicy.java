package dev.ensemble.operator.plan;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.EnsembleSpec;
import dev.ensemble.operator.api.EnsembleZnodeSpec.Identity;
import dev.ensemble.operator.api.EnsembleZnodeSpec.IdentityType;
import dev.ensemble.operator.api.EnsembleZnodeSpec.Limits;
import dev.ensemble.operator.api.EnsembleZnodeSpec.Quota;
import dev.ensemble.operator.api.NamespaceSelector;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Function;

/// What the owner of an `Ensemble` allows applications to do, by `spec.znodes`. Pure.
///
/// @param ownNamespace namespace of the `Ensemble`, which is not restricted except by limits
public record ZnodePolicy(String ownNamespace, EnsembleSpec.Znodes spec) {
    /// The one label of a namespace that is known without reading it.
    static final String NAME_LABEL = "kubernetes.io/metadata.name";

    public static ZnodePolicy of(Ensemble ensemble) {
        return new ZnodePolicy(
                ensemble.getMetadata().getNamespace(),
                Objects.requireNonNullElse(
                        ensemble.specOrDefaults().znodes(), new EnsembleSpec.Znodes(null)));
    }

    /// Whether a namespace may use the ensemble.
    public enum Admission {
        ADMITTED,
        DENIED,
        /// The result depends on labels that the operator may not read. This neither grants access
        /// nor revokes it.
        UNKNOWN
    }

    /// @param labels reads the labels of a namespace; returns null if that is forbidden
    public Admission admission(
            String namespace, Function<String, @Nullable Map<String, String>> labels) {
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

    /// Returns whether `spec.znodes.revoked` names a tenant.
    public boolean isRevoked(String namespace, String name) {
        return orEmpty(spec.revoked()).stream()
                .anyMatch(each ->
                        each.namespace().equals(namespace)
                                && (each.name() == null || each.name().equals(name)));
    }

    /// Returns whether a namespace may take a new path. A path that `extraPaths` gives to one
    /// namespace is not available to a namespace of the same name as the path.
    boolean allowsPath(String namespace, String path) {
        if (namespace.equals(ownNamespace)) {
            return true;
        }
        List<EnsembleSpec.ExtraPath> extra = orEmpty(spec.extraPaths());
        if (extra.stream()
                .anyMatch(it -> it.namespace().equals(namespace) && isAtOrBelow(path, it.path()))) {
            return true;
        }
        return isAtOrBelow(path, "/" + namespace)
                && extra.stream()
                        .filter(it -> !it.namespace().equals(namespace))
                        .noneMatch(
                                it -> isAtOrBelow(path, it.path()) || isAtOrBelow(it.path(), path));
    }

    /// Returns whether a namespace may use an identity. Limits apply per identity, so a namespace
    /// that could name another's identity could throttle it.
    boolean allowsIdentity(String namespace, Identity identity) {
        return namespace.equals(ownNamespace)
                || orEmpty(spec.allowedIdentities()).stream()
                        .filter(pattern -> pattern.type() == identity.type())
                        .map(pattern -> pattern.name().replace("$(NAMESPACE)", namespace))
                        .anyMatch(pattern -> matches(pattern, identity.name()));
    }

    /// Returns whether a namespace may use all of these names.
    public boolean allowsIdentities(
            String namespace, IdentityType type, @Nullable List<String> names) {
        return orEmpty(names).stream()
                .allMatch(name -> allowsIdentity(namespace, new Identity(type, name)));
    }

    /// Only the first `*` is a wildcard.
    private static boolean matches(String pattern, String name) {
        int star = pattern.indexOf('*');
        return star < 0
                ? name.equals(pattern)
                : (name.length() >= pattern.length() - 1
                        && name.startsWith(pattern.substring(0, star))
                        && name.endsWith(pattern.substring(star + 1)));
    }

    private static <T> List<T> orEmpty(@Nullable List<T> list) {
        return list == null ? List.of() : list;
    }

    private static boolean isAtOrBelow(String path, String root) {
        return path.equals(root) || path.startsWith(root + "/");
    }

    /// Returns the effective limits, by their names in the HTTP API: for each the requested value,
    /// else the default, and at most the maximum. A larger request is capped, not rejected, so that
    /// a new maximum also applies to existing tenants.
    public Map<String, Long> limits(@Nullable Quota quota, @Nullable Limits limits) {
        Map<String, Long> wanted = byName(spec.defaultQuota(), spec.defaultLimits());
        wanted.putAll(byName(quota, limits));
        return capped(wanted);
    }

    /// Returns whether a request exceeds a maximum.
    public boolean isCapped(@Nullable Quota quota, @Nullable Limits limits) {
        return !limits(quota, limits).entrySet().containsAll(byName(quota, limits).entrySet());
    }

    /// Returns the limits with none above its maximum. An absent one is unlimited.
    public Map<String, Long> capped(Map<String, Long> limits) {
        Map<String, Long> capped = byName(spec.maxQuota(), spec.maxLimits());
        limits.forEach((name, limit) -> capped.merge(name, limit, Math::min));
        return capped;
    }

    /// Returns how many tenants a namespace may create; null for any number.
    public @Nullable Integer maxTenants(String namespace) {
        return namespace.equals(ownNamespace) ? null : spec.maxPerNamespace();
    }

    private static Map<String, Long> byName(@Nullable Quota quota, @Nullable Limits limits) {
        var values = new TreeMap<String, Long>();
        if (quota != null) {
            values.compute("znodes", (_, _) -> quota.znodes());
            values.compute("bytes", (_, _) -> quota.bytes());
        }
        if (limits != null) {
            values.compute("requestsPerSecond", (_, _) -> limits.requestsPerSecond());
            values.compute("bytesPerSecond", (_, _) -> limits.byteRate());
            values.compute("watches", (_, _) -> limits.watches());
            values.compute("connections", (_, _) -> limits.connections());
        }
        return values;
    }
}
