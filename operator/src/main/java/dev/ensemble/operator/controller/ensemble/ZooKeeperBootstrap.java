package dev.ensemble.operator.controller.ensemble;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;

import dev.ensemble.operator.api.EnsembleSpec;
import dev.ensemble.operator.kube.Cluster;
import dev.ensemble.operator.resources.InvalidSpecException;
import dev.ensemble.operator.resources.RenderContext;
import dev.ensemble.operator.resources.jobs.RestoreJob;
import dev.ensemble.operator.resources.jobs.ZooKeeperImportJob;

import io.fabric8.kubernetes.api.model.batch.v1.Job;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;

/// Fills the volumes of a new ensemble's first member with the data of stopped ZooKeeper servers.
///
/// All progress is in the Jobs, so another operator can go on at any time.
record ZooKeeperBootstrap(Cluster cluster, RenderContext context) {
    private static final ObjectMapper JSON = new ObjectMapper();

    /// How new the data of a server are, as `ensemble inspect zookeeper` reports it.
    ///
    /// @param lastZxid zxid of the last transaction, such as `0x300000001`
    @JsonIgnoreProperties(ignoreUnknown = true)
    record ServerData(long currentEpoch, long acceptedEpoch, String lastZxid) {
        /// Orders servers as ZooKeeper's leader election does; the last one would become leader.
        static final Comparator<ServerData> BY_HISTORY =
                Comparator.comparingLong(ServerData::currentEpoch)
                        .thenComparingLong(each -> Long.decode(each.lastZxid()));
    }

    /// Does the next step, if nothing is under way. {@return the state of the import}
    ///
    /// @throws InvalidSpecException if resources or tolerations in the spec are not valid in a pod
    Cluster.RestoreState advance(EnsembleSpec.FromZooKeeper source) throws InvalidSpecException {
        List<ServerData> servers = new ArrayList<>();
        List<String> waiting = new ArrayList<>();
        for (int i = 0; i < source.given(); i++) {
            Job job = ZooKeeperImportJob.inspection(context, source, i);
            String used = cluster.sourceInUse(job);
            if (used != null) {
                // Writes of the server from now on are in neither result. A complete import has
                // already filled the volume, so another one refuses it.
                cluster.discardResult(job);
                cluster.discardResult(ZooKeeperImportJob.of(context, source, i, 0));
                waiting.add(used);
                continue;
            }
            switch (cluster.restore(List.of(), job)) {
                case Cluster.RestoreState.InProgress(String why) -> waiting.add(why);
                case Cluster.RestoreState.Failed(String why) -> {
                    return failed(why);
                }
                case Cluster.RestoreState.Done(String report) -> {
                    try {
                        servers.add(JSON.readValue(report, ServerData.class));
                    } catch (JsonProcessingException _) {
                        return failed(
                                "Job %s has ended, but its pod with the result is gone"
                                        .formatted(job.getMetadata().getName()));
                    }
                }
            }
        }
        if (!waiting.isEmpty()) {
            return new Cluster.RestoreState.InProgress(String.join("; ", waiting));
        }
        ServerData newest = servers.stream().max(ServerData.BY_HISTORY).orElseThrow();
        long afterEpoch = servers.stream().mapToLong(ServerData::acceptedEpoch).max().orElseThrow();
        Cluster.RestoreState state =
                cluster.restore(
                        RestoreJob.claims(context, 0),
                        ZooKeeperImportJob.of(
                                context, source, servers.indexOf(newest), afterEpoch));
        return state instanceof Cluster.RestoreState.Failed(String why) ? failed(why) : state;
    }

    private Cluster.RestoreState failed(String why) {
        return new Cluster.RestoreState.Failed(
                why
                        + ". Solve this problem and delete the Job, then it runs again. To change"
                        + " spec.bootstrap (acceptMissing: true is --accept-missing), or if the"
                        + " data folder is not empty, delete the Ensemble and its claim "
                        + RestoreJob.claims(context, 0).stream()
                                .map(each -> each.getMetadata().getName())
                                .collect(Collectors.joining(" and "))
                        + ", and create it anew. The data of ZooKeeper are unchanged");
    }
}
