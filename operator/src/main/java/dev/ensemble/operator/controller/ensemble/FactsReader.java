package dev.ensemble.operator.controller.ensemble;

import dev.ensemble.operator.api.EnsembleStatus;
import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.api.VolumeKind;
import dev.ensemble.operator.kube.ClusterSnapshot;
import dev.ensemble.operator.kube.PodDiagnosis;
import dev.ensemble.operator.memberclient.EnsembleClient;
import dev.ensemble.operator.memberclient.EnsembleClient.StatusAnswer;
import dev.ensemble.operator.memberclient.MemberStatus;
import dev.ensemble.operator.plan.Facts;
import dev.ensemble.operator.plan.Facts.Leadership;
import dev.ensemble.operator.plan.Facts.Member;
import dev.ensemble.operator.plan.RebalanceFacts;
import dev.ensemble.operator.resources.PvcTemplate;
import dev.ensemble.operator.resources.RenderContext;
import dev.ensemble.operator.resources.ZooCfg;

import io.fabric8.kubernetes.api.model.ContainerStatus;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodCondition;
import io.fabric8.kubernetes.api.model.Quantity;

import org.jspecify.annotations.Nullable;

import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// Reads the state of an ensemble from Kubernetes objects and from the members' admin ports, as
/// facts for the planner.
public final class FactsReader {
    /// Limit on the number of voters in the facts, since an externally changed configuration may
    /// hold any myid.
    private static final int MAX_MEMBERS = 100;

    private final EnsembleClient memberClient;

    /// Resolves the address of a member's admin server. Tests substitute their own.
    public interface AdminAddress {
        /// Returns the root URI of the pod's admin server; null if the pod has no address yet.
        @Nullable URI of(Pod pod);

        /// Returns the root URI of each running member's admin server, by myid.
        ///
        /// @param set name of the StatefulSet whose pods count
        /// @param firstMyid myid of its first pod
        default Map<Integer, URI> roots(Collection<Pod> pods, String set, int firstMyid) {
            Map<Integer, URI> roots = new TreeMap<>();
            for (Pod pod : pods) {
                int ordinal = Labels.podOrdinal(set, pod.getMetadata().getName());
                URI root = ordinal < 0 || !PodDiagnosis.mayRun(pod) ? null : of(pod);
                if (root != null) {
                    roots.put(firstMyid + ordinal, root);
                }
            }
            return roots;
        }

        /// Returns the admin port at the pod's own IP address.
        static @Nullable URI inCluster(Pod pod) {
            String ip = pod.getStatus() == null ? null : pod.getStatus().getPodIP();
            if (ip == null || ip.isEmpty()) {
                return null;
            }
            String host = ip.contains(":") ? "[" + ip + "]" : ip;
            return URI.create("http://" + host + ":" + Labels.ADMIN_PORT);
        }
    }

    private final AdminAddress address;

    FactsReader(EnsembleClient ensemble, AdminAddress address) {
        this.memberClient = ensemble;
        this.address = address;
    }

    EnsembleClient memberClient() {
        return memberClient;
    }

    /// Facts about an ensemble, and what was read with them.
    ///
    /// @param metrics metrics for the status; null without a leader
    /// @param adminRoots root URI of each running member's admin server, by myid
    record Reading(
            Facts facts,
            EnsembleStatus.@Nullable Metrics metrics,
            Map<Integer, URI> adminRoots,
            Map<Integer, RebalanceFacts.Run> rebalancings) {}

    /// Queries the status of all running members and combines it with the Kubernetes objects.
    ///
    /// @param goal what the spec asks for
    /// @param revision revision that the pods should have
    Reading read(
            ClusterSnapshot snapshot,
            PodDiagnosis podDiagnosis,
            RenderContext context,
            Facts.Goal goal,
            String revision,
            Instant now) {
        String name = context.name();
        int first = goal.firstMyid();
        String observers = Labels.observers(name);
        int firstObserver = context.spec().observers().firstMyid();
        Map<Integer, URI> asked = address.roots(snapshot.pods().values(), name, first);
        int running = asked.size();
        asked.putAll(address.roots(snapshot.pods().values(), observers, firstObserver));
        Map<Integer, StatusAnswer> answers = memberClient.askStatus(asked);
        SortedMap<Integer, MemberStatus> statuses = new TreeMap<>();
        answers.forEach((myid, answer) -> {
            if (answer instanceof StatusAnswer.Known(MemberStatus status)) {
                statuses.put(myid, status);
            }
        });
        // Only voters count: the leader that an observer reports is not a vote.
        Leadership leadership =
                LeaderResolver.of(context.size(), running, statuses.headMap(firstObserver));
        int last = Math.max(context.size(), highestOrdinal(snapshot, name) + 1);
        if (leadership instanceof Leadership.Leader leader) {
            for (int myid : leader.configuration().voters()) {
                last = Math.max(last, myid - first + 1);
            }
        }
        Map<Integer, MemberStatus.Voter> voters = voters(leadership, statuses);
        Map<Integer, MemberStatus.Learner> learners = learners(leadership, statuses);
        ZooCfg.MemberHashes configHashes = context.zooCfg().memberHashes();
        MemberFactory row =
                (set, ordinal, myid) ->
                        new Member(
                                myid,
                                Labels.pod(set, ordinal),
                                pod(snapshot, podDiagnosis, set, ordinal, revision, now),
                                voter(voters.get(myid)),
                                learner(learners.get(myid)),
                                report(statuses.get(myid), configHashes),
                                answers.get(myid) instanceof StatusAnswer.Unknown(String why)
                                        ? why
                                        : null,
                                snapshot.pvcs(set, ordinal).stream()
                                        .map(each -> volume(each, ordinal))
                                        .toList());
        Facts observed =
                new Facts(
                        goal,
                        context.bootstrappedAt() != null,
                        context.size(),
                        new Facts.Rollout(
                                revision,
                                context.image(),
                                configHashes.current(),
                                snapshot.isControllerCurrent(revision)),
                        shapes(PvcTemplate.in(snapshot.members())),
                        leadership,
                        new Facts.TlsProgress(context.tls().stage(), context.tlsTarget()),
                        row.createAll(name, first, Math.min(last, MAX_MEMBERS)),
                        new Facts.ObserverFacts(
                                context.spec().observers().replicas(),
                                firstObserver,
                                context.observerCount(),
                                shapes(PvcTemplate.in(snapshot.observers())),
                                configuredObservers(leadership, statuses, name),
                                row.createAll(
                                        observers,
                                        firstObserver,
                                        Math.max(
                                                context.observerCount(),
                                                highestOrdinal(snapshot, observers) + 1)),
                                unusedVolumes(
                                        snapshot, context, observers, context.observerCount())),
                        unusedVolumes(snapshot, context, name, context.size()));
        return new Reading(
                observed, metrics(leadership, statuses, now), asked, rebalancings(statuses));
    }

    private static Map<Integer, RebalanceFacts.Run> rebalancings(
            Map<Integer, MemberStatus> statuses) {
        Map<Integer, RebalanceFacts.Run> runs = new TreeMap<>();
        statuses.forEach((myid, status) -> {
            MemberStatus.Rebalance run = status.rebalance();
            if (run != null) {
                runs.put(
                        myid,
                        new RebalanceFacts.Run(
                                run.state(), run.id(), orEmpty(run.message()), run.ageSeconds()));
            }
        });
        return runs;
    }

    /// Creates the facts about one member of a StatefulSet.
    private interface MemberFactory {
        Member create(String set, int ordinal, int myid);

        default List<Member> createAll(String set, int firstMyid, int number) {
            return IntStream.range(0, number).mapToObj(i -> create(set, i, firstMyid + i)).toList();
        }
    }

    /// Returns the highest ordinal of an existing pod; -1 without pods.
    private static int highestOrdinal(ClusterSnapshot snapshot, String set) {
        return snapshot.pods().keySet().stream()
                .mapToInt(each -> Labels.podOrdinal(set, each))
                .max()
                .orElse(-1);
    }

    /// Returns the PVCs of this ensemble that no longer belong to a member.
    private static List<Facts.VolumeState> unusedVolumes(
            ClusterSnapshot snapshot, RenderContext context, String set, int size) {
        List<Facts.VolumeState> spare = new ArrayList<>();
        for (PersistentVolumeClaim pvc : snapshot.pvcs().values()) {
            int ordinal = Labels.ordinal(set, pvc.getMetadata().getName());
            if (ordinal >= size
                    && context.ensembleId()
                            .equals(ClusterSnapshot.annotation(pvc, Labels.ENSEMBLE_ID))) {
                spare.add(volume(pvc, ordinal));
            }
        }
        return spare;
    }

    /// Returns the myids of the observers in the committed configuration, as the leader reports it,
    /// without observers that the operator does not manage.
    private static Set<Integer> configuredObservers(
            Leadership leadership, Map<Integer, MemberStatus> statuses, String name) {
        MemberStatus leader =
                leadership instanceof Leadership.Leader it ? statuses.get(it.myid()) : null;
        return leader == null
                        || leader.configuration() == null
                        || leader.configuration().members() == null
                ? Set.of()
                : leader.configuration().members().stream()
                        .filter(each -> "observer".equals(each.role()))
                        .filter(each -> isOurs(orEmpty(each.address()), name))
                        .map(MemberStatus.Member::myid)
                        .collect(Collectors.toSet());
    }

    private static boolean isOurs(String address, String name) {
        return address.startsWith(Labels.observers(name) + "-")
                && address.contains("." + Labels.peers(name) + ".");
    }

    private static Facts.VolumeState volume(PersistentVolumeClaim pvc, int ordinal) {
        Quantity requested =
                pvc.getSpec().getResources() == null
                                || pvc.getSpec().getResources().getRequests() == null
                        ? null
                        : pvc.getSpec().getResources().getRequests().get("storage");
        Quantity capacity =
                pvc.getStatus() == null || pvc.getStatus().getCapacity() == null
                        ? null
                        : pvc.getStatus().getCapacity().get("storage");
        String waiting =
                pvc.getStatus() == null || pvc.getStatus().getConditions() == null
                        ? null
                        : pvc.getStatus().getConditions().stream()
                                .filter(each -> "True".equals(each.getStatus()))
                                .map(each ->
                                        each.getMessage() == null || each.getMessage().isEmpty()
                                                ? each.getType()
                                                : each.getMessage())
                                .findFirst()
                                .orElse(null);
        return new Facts.VolumeState(
                pvc.getMetadata().getName(),
                String.valueOf(pvc.getMetadata().getUid()),
                ordinal,
                requested == null ? 0 : bytes(requested.toString()),
                capacity == null ? 0 : bytes(capacity.toString()),
                pvc.getMetadata().getDeletionTimestamp() != null,
                waiting,
                pvc.getSpec().getStorageClassName(),
                "true".equals(ClusterSnapshot.annotation(pvc, Labels.REPLACE)));
    }

    public static Map<VolumeKind, Facts.VolumeShape> shapes(
            Map<VolumeKind, PvcTemplate> templates) {
        Map<VolumeKind, Facts.VolumeShape> shapes = new EnumMap<>(VolumeKind.class);
        templates.forEach((kind, each) ->
                shapes.put(kind, new Facts.VolumeShape(bytes(each.size()), each.storageClass())));
        return shapes;
    }

    static long bytes(String quantity) {
        return Quantity.getAmountInBytes(new Quantity(quantity)).longValue();
    }

    private static Map<Integer, MemberStatus.Voter> voters(
            Leadership leadership, Map<Integer, MemberStatus> statuses) {
        Map<Integer, MemberStatus.Voter> voters = new TreeMap<>();
        if (leadership instanceof Leadership.Leader leader) {
            MemberStatus status = Objects.requireNonNull(statuses.get(leader.myid()));
            for (MemberStatus.Voter voter : Objects.requireNonNull(status.voters())) {
                voters.put(voter.myid(), voter);
            }
        }
        return voters;
    }

    private static Map<Integer, MemberStatus.Learner> learners(
            Leadership leadership, Map<Integer, MemberStatus> statuses) {
        Map<Integer, MemberStatus.Learner> learners = new TreeMap<>();
        if (leadership instanceof Leadership.Leader leader) {
            MemberStatus status = Objects.requireNonNull(statuses.get(leader.myid()));
            if (status.learners() != null) {
                status.learners().forEach(each -> learners.put(each.myid(), each));
            }
        }
        return learners;
    }

    private static Facts.@Nullable LearnerState learner(MemberStatus.@Nullable Learner learner) {
        return learner == null ? null : new Facts.LearnerState(learner.level(), learner.lag());
    }

    private static Facts.@Nullable VoterState voter(MemberStatus.@Nullable Voter voter) {
        return voter == null
                ? null
                : new Facts.VoterState(
                        voter.synced(),
                        voter.lag(),
                        voter.safeToStop(),
                        voter.reasons() == null ? List.of() : voter.reasons());
    }

    private static Facts.@Nullable MemberReport report(
            @Nullable MemberStatus status, ZooCfg.MemberHashes configHashes) {
        MemberStatus.RoundTrip toLeader = status == null ? null : status.roundTripToLeader();
        return status == null
                ? null
                : new Facts.MemberReport(
                        status.role() == null ? "unknown" : status.role(),
                        status.identity() != null
                                && Set.of("member").contains(orEmpty(status.identity().state())),
                        status.version(),
                        configHashes.toCurrent(status.configHash()),
                        status.identity() == null ? null : status.identity().incarnation(),
                        new Facts.Health(
                                status.warnings() == null ? List.of() : status.warnings(),
                                status.tree() == null
                                        ? null
                                        : new Facts.TreeUsage(
                                                status.tree().usedPercent(),
                                                status.tree().full(),
                                                status.tree().overcommitted(),
                                                status.tree().heapNeededBytes()),
                                status.lastingDamage(),
                                status.unrepairedFiles()),
                        new Facts.Certificates(
                                status.tls() == null ? null : certificate(status.tls().members()),
                                status.tls() == null ? null : certificate(status.tls().clients())),
                        file(status.file()),
                        status.superUser() == null
                                ? null
                                : new Facts.SuperUserState(
                                        status.superUser().known(), status.superUser().problem()),
                        toLeader == null ? null : toLeader.minMillis());
    }

    private static Facts.@Nullable ConfigFileState file(MemberStatus.@Nullable ConfigFile file) {
        return file == null
                ? null
                : new Facts.ConfigFileState(
                        file.waiting() == null ? List.of() : file.waiting(), file.refused());
    }

    private static Facts.@Nullable CertificateInUse certificate(
            MemberStatus.@Nullable Certificate shown) {
        try {
            return shown == null
                    ? null
                    : new Facts.CertificateInUse(
                            shown.fingerprint(),
                            Instant.parse(shown.notAfter()),
                            shown.trusted() == null ? List.of() : shown.trusted(),
                            shown.refused());
        } catch (DateTimeParseException e) {
            return null; // The server uses an unknown time format.
        }
    }

    private static String orEmpty(@Nullable String value) {
        return value == null ? "" : value;
    }

    private static Facts.@Nullable PodState pod(
            ClusterSnapshot snapshot,
            PodDiagnosis podDiagnosis,
            String ensemble,
            int ordinal,
            String revision,
            Instant now) {
        Pod pod = snapshot.pods().get(Labels.pod(ensemble, ordinal));
        if (pod == null) {
            return null;
        }
        PodCondition ready =
                pod.getStatus() == null || pod.getStatus().getConditions() == null
                        ? null
                        : pod.getStatus().getConditions().stream()
                                .filter(each -> "Ready".equals(each.getType()))
                                .findFirst()
                                .orElse(null);
        ContainerStatus container = PodDiagnosis.serverContainer(pod);
        boolean isReady = ready != null && "True".equals(ready.getStatus());
        String since =
                ready != null && ready.getLastTransitionTime() != null
                        ? ready.getLastTransitionTime()
                        : pod.getMetadata().getCreationTimestamp();
        return new Facts.PodState(
                pod.getMetadata().getUid(),
                pod.getMetadata().getDeletionTimestamp() != null,
                isReady,
                since == null ? 0 : Duration.between(Instant.parse(since), now).toSeconds(),
                PodDiagnosis.isStuck(pod),
                revision.equals(ClusterSnapshot.annotation(pod, Labels.REVISION)),
                container == null || container.getRestartCount() == null
                        ? 0
                        : container.getRestartCount(),
                pod.getSpec() == null ? null : pod.getSpec().getNodeName(),
                isReady ? null : podDiagnosis.diagnose(pod, snapshot.pvcs(ensemble, ordinal)));
    }

    private static EnsembleStatus.@Nullable Metrics metrics(
            Leadership leadership, Map<Integer, MemberStatus> statuses, Instant now) {
        MemberStatus leader =
                leadership instanceof Leadership.Leader it ? statuses.get(it.myid()) : null;
        if (leader == null || leader.metrics() == null) {
            return null;
        }
        double connections = 0;
        double p99 = 0;
        for (MemberStatus each : statuses.values()) {
            if (each.metrics() != null) {
                connections += each.metrics().connections();
                p99 = Math.max(p99, each.metrics().p99Millis());
            }
        }
        return new EnsembleStatus.Metrics(
                Math.round(leader.metrics().znodes()),
                Math.round(connections),
                Math.round(leader.metrics().sessions()),
                Math.round(leader.metrics().writesPerSecond()),
                Math.round(p99),
                now.toString());
    }
}
