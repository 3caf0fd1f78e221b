package dev.ensemble.operator.resources;

/// Properties of the Kubernetes cluster that the rendered objects depend on.
///
/// @param assignsUserIds whether the cluster gives each namespace its own user ids and rejects pods
///   with others, as OpenShift does
/// @param dnsDomain DNS domain of the cluster, such as `cluster.local`
public record ClusterTraits(boolean assignsUserIds, String dnsDomain) {
    /// A cluster with the defaults of most installers.
    public static final ClusterTraits COMMON = new ClusterTraits(false, "cluster.local");
}
