package dev.ensemble.operator.resources;

import dev.ensemble.operator.api.EnsembleMigrationSpec;
import dev.ensemble.operator.api.EnsembleSpec;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;

/// All Kubernetes objects of an ensemble.
///
/// @param prerequisites objects that must exist before the StatefulSets, in the order in which to
///   create them
/// @param voterSet the StatefulSet of the voters
/// @param observerSet the StatefulSet of the observers; null if the ensemble never had any
public record EnsembleObjects(
        List<HasMetadata> prerequisites, StatefulSet voterSet, @Nullable StatefulSet observerSet) {
    /// Returns the ConfigMap with `zoo.cfg`.
    public HasMetadata config() {
        return prerequisites.stream().filter(ConfigMap.class::isInstance).findFirst().orElseThrow();
    }

    /// Returns the same objects while the first member mirrors ZooKeeper.
    ///
    /// @param servers the ZooKeeper servers; an empty list stops the mirror
    /// @param from how to connect to them; null without a migration
    public EnsembleObjects mirroring(
            EnsembleSpec spec, List<String> servers, EnsembleMigrationSpec.@Nullable From from) {
        return new EnsembleObjects(
                prerequisites, MirrorSet.of(voterSet, spec, servers, from), null);
    }

    /// Returns the objects of an ensemble.
    ///
    /// @throws InvalidSpecException if a part of the spec that is copied to a Kubernetes object is
    ///   invalid there
    public static EnsembleObjects of(RenderContext context) throws InvalidSpecException {
        List<HasMetadata> base =
                new ArrayList<>(
                        List.of(
                                MemberConfigMap.of(context),
                                PeersService.of(context),
                                ClientService.of(context),
                                DisruptionBudgets.of(context),
                                MemberNetworkPolicy.of(context)));
        if (PodOverrides.serviceAccount(context).equals(context.name())) {
            base.addFirst(MemberServiceAccount.of(context));
        }
        if (ExternalService.isWanted(context.spec())) {
            base.add(ExternalService.of(context));
            base.addAll(MemberServices.of(context));
        }
        if (context.observerSet() != null) {
            base.add(DisruptionBudgets.ofObservers(context));
        }
        StatefulSet voters = StatefulSets.of(context);
        return new EnsembleObjects(
                base,
                voters,
                context.observerSet() == null
                        ? null
                        : StatefulSets.observers(context, context.observerSet(), voters));
    }
}
