package dev.ensemble.operator.controller;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.controller.ensemble.FactsReader;
import dev.ensemble.operator.kube.ClusterReader;
import dev.ensemble.operator.kube.ClusterSnapshot;
import dev.ensemble.operator.kube.ClusterWriter;
import dev.ensemble.operator.kube.EventRecorder;
import dev.ensemble.operator.kube.KubeReader;
import dev.ensemble.operator.kube.KubeWriter;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.KubernetesClient;

import java.net.URI;
import java.time.Clock;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collection;
import java.util.Map;

/// Dependencies of the recovery, migration, backup and znode controllers. They reach the cluster
/// only through it, so the simulation can run them.
///
/// @param address finds the admin port of a member's pod
public record Environment(
        ClusterReader reader, ClusterWriter writer, FactsReader.AdminAddress address, Clock clock) {
    /// Returns an environment that sends every request to the API server.
    public static Environment of(
            KubernetesClient client, FactsReader.AdminAddress address, Clock clock) {
        return new Environment(new KubeReader(client), new KubeWriter(client), address, clock);
    }

    /// Returns the time with the precision that Kubernetes stores.
    public Instant now() {
        return clock.instant().truncatedTo(ChronoUnit.SECONDS);
    }

    public ClusterSnapshot snapshot(Ensemble ensemble) {
        return reader.snapshot(
                ensemble.getMetadata().getNamespace(), ensemble.getMetadata().getName());
    }

    /// Returns the root URI of each running voter's admin port, by myid.
    public Map<Integer, URI> voterRoots(Ensemble ensemble, Collection<Pod> pods) {
        return address.roots(
                pods, ensemble.getMetadata().getName(), ensemble.specOrDefaults().firstMyid());
    }

    public void recordEvent(HasMetadata about, EventRecorder.EventReason reason, String message) {
        writer.writeEvent(new EventRecorder(clock).event(about, reason, message));
    }
}
