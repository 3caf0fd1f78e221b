package dev.ensemble.operator.controller.znode;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.controller.ensemble.FactsReader;
import dev.ensemble.operator.memberclient.Audience;
import dev.ensemble.operator.memberclient.EnsembleClient;
import dev.ensemble.operator.memberclient.EnsembleClient.StatusAnswer;
import dev.ensemble.operator.memberclient.MemberStatus;

import io.fabric8.kubernetes.client.KubernetesClient;

import org.jspecify.annotations.Nullable;

import java.net.URI;
import java.util.Comparator;
import java.util.Map;
import java.util.Objects;

/// Asks the members of an ensemble which of them leads.
final class LeaderFinder {
    private final KubernetesClient client;
    private final EnsembleClient members;
    private final FactsReader.AdminAddress address;

    /// @param root root URI of its admin server
    record Leader(URI root, Audience audience) {}

    LeaderFinder(
            KubernetesClient client, EnsembleClient members, FactsReader.AdminAddress address) {
        this.client = client;
        this.members = members;
        this.address = address;
    }

    /// {@return the leader; null if no member says that it leads}
    @Nullable Leader find(Ensemble ensemble) {
        String id = ensemble.getStatus() == null ? null : ensemble.getStatus().ensembleId();
        if (id == null) {
            return null;
        }
        Map<Integer, URI> roots = adminRoots(ensemble);
        return members.askStatus(roots).values().stream()
                .filter(StatusAnswer.Known.class::isInstance)
                .map(each -> ((StatusAnswer.Known) each).status())
                .filter(each -> each.leads() && each.serving() && id.equals(each.ensembleId()))
                // If two members claim to lead, the one with the later epoch is right.
                .max(Comparator.comparingLong(MemberStatus::epoch))
                .map(each ->
                        new Leader(
                                Objects.requireNonNull(roots.get(each.myid())),
                                Audience.of(ensemble, id)))
                .orElse(null);
    }

    private Map<Integer, URI> adminRoots(Ensemble ensemble) {
        String name = ensemble.getMetadata().getName();
        return address.roots(
                client.pods()
                        .inNamespace(ensemble.getMetadata().getNamespace())
                        .withLabels(Labels.selector(name))
                        .list()
                        .getItems(),
                name,
                ensemble.specOrDefaults().firstMyid());
    }
}
