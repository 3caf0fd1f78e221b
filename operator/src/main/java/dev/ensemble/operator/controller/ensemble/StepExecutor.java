package dev.ensemble.operator.controller.ensemble;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.EnsembleSpec;
import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.api.TlsStage;
import dev.ensemble.operator.api.VolumeKind;
import dev.ensemble.operator.certificates.CertificateRotation;
import dev.ensemble.operator.kube.Cluster;
import dev.ensemble.operator.kube.ClusterSnapshot;
import dev.ensemble.operator.kube.EventRecorder;
import dev.ensemble.operator.memberclient.EnsembleClient;
import dev.ensemble.operator.memberclient.EnsembleClient.RequestOutcome;
import dev.ensemble.operator.plan.Facts;
import dev.ensemble.operator.plan.Step;
import dev.ensemble.operator.resources.EnsembleObjects;
import dev.ensemble.operator.resources.InvalidSpecException;
import dev.ensemble.operator.resources.RenderContext;

import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.net.URI;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;

/// Executes the step that the planner chose: at most one side effect in each [Reconciliation].
final class StepExecutor {
    private static final Logger LOG = LoggerFactory.getLogger(StepExecutor.class);

    private final Reconciliation.Dependencies dependencies;
    private final Cluster cluster;
    private final Certificates certificates;
    private final Ensemble resource;
    private final EnsembleSpec spec;
    private final String name;
    private final String namespace;
    private final Instant now;
    private final ClusterSnapshot snapshot;
    private final RenderContext context;
    private final FactsReader.Reading reading;

    /// @param spec the spec in force, which differs from the resource's during a restore
    StepExecutor(
            Reconciliation.Dependencies dependencies,
            Cluster cluster,
            Certificates certificates,
            Ensemble resource,
            EnsembleSpec spec,
            Instant now,
            ClusterSnapshot snapshot,
            RenderContext context,
            FactsReader.Reading reading) {
        this.dependencies = dependencies;
        this.cluster = cluster;
        this.certificates = certificates;
        this.resource = resource;
        this.spec = spec;
        this.name = resource.getMetadata().getName();
        this.namespace = resource.getMetadata().getNamespace();
        this.now = now;
        this.snapshot = snapshot;
        this.context = context;
        this.reading = reading;
    }

    /// {@return the executed step, or a wait if it cannot be executed now}
    ///
    /// @throws NameConflictException if an object that the step needs belongs to somebody else
    Step execute(Step chosen) {
        return switch (chosen) {
            case Step.Nothing _, Step.Wait _ -> chosen;
            case Step.MarkBootstrapped mark -> markBootstrapped(mark);
            case Step.Restart restart -> restart(restart);
            case Step.ScaleVoterPods resize -> resize(resize);
            case Step.ChangeVoters change -> changeVoters(change);
            case Step.ScaleObserverPods resize -> resizeObservers(resize);
            case Step.ChangeObservers change -> changeObservers(change);
            case Step.RemoveClientPorts remove -> removeClientPorts(remove);
            case Step.AdvanceTls move -> moveTls(move);
            case Step.HandOver handOver -> handOver(handOver);
            case Step.GrowVolume grow -> growVolume(grow);
            case Step.ReplaceStatefulSet replace -> replaceStatefulSet(replace);
            case Step.DeleteVolume delete -> deleteVolume(delete);
        };
    }

    private Step markBootstrapped(Step.MarkBootstrapped mark) {
        // The claims come first, since they outlive the resource and all other objects.
        snapshot.claims()
                .values()
                .forEach(claim ->
                        cluster.annotateClaim(claim, Map.of(Labels.BOOTSTRAPPED, now.toString())));
        recordEvent(
                EventRecorder.EventReason.Bootstrapped,
                "The ensemble has formed; it never forms a second time");
        return mark;
    }

    private Step restart(Step.Restart restart) {
        String refusal = null;
        boolean done = true;
        switch (restart.method()) {
            case EVICT -> {
                refusal = cluster.evictPod(namespace, restart.pod(), restart.uid());
                done = refusal == null;
            }
            case DELETE -> done = cluster.deletePod(namespace, restart.pod(), restart.uid());
        }
        LOG.atInfo()
                .addKeyValue("namespace", namespace)
                .addKeyValue("pod", restart.pod())
                .addKeyValue("how", restart.method())
                .addKeyValue("done", done)
                .log(restart.reason());
        if (!done) {
            return refusal == null
                    ? restart
                    : waitAfterRefusal(
                            EventRecorder.EventReason.BudgetRefused,
                            "Kubernetes refuses to evict %s now: %s"
                                    .formatted(restart.pod(), refusal));
        }
        dependencies.events().clear(resource, EventRecorder.EventReason.BudgetRefused);
        dependencies.metrics().countRestart(resource, restart.method());
        boolean isOnlyVoter =
                reading.facts().leadership() instanceof Facts.Leadership.Leader known
                        && known.voterCount() == 1
                        && known.myid() == restart.myid();
        recordEvent(
                isOnlyVoter
                        ? EventRecorder.EventReason.OnlyMember
                        : restart.method() == Step.RestartMethod.EVICT
                                ? EventRecorder.EventReason.MemberEvicted
                                : EventRecorder.EventReason.MemberDeleted,
                "Restarting %s: %s".formatted(restart.pod(), restart.reason()));
        return restart;
    }

    // Changes of the StatefulSets and the configuration file.

    private Step resize(Step.ScaleVoterPods resize) {
        applyContext(context.withSize(resize.to()));
        recordEvent(
                EventRecorder.EventReason.Resized,
                "There will be %d members instead of %d".formatted(resize.to(), resize.from()));
        return resize;
    }

    /// Certificates come first: a member does not start without its own, and none exists before
    /// there are observers.
    private Step resizeObservers(Step.ScaleObserverPods resize) {
        signCertificates(context.tls().stage());
        applyContext(context.withObservers(resize.to()));
        recordEvent(
                EventRecorder.EventReason.Resized,
                "There will be %d observers instead of %d".formatted(resize.to(), resize.from()));
        return resize;
    }

    /// Certificates come first: a member does not start without the files that its configuration
    /// names.
    private Step moveTls(Step.AdvanceTls move) {
        if (!certificates.isIssued()) {
            return certificates.waitForIssue();
        }
        signCertificates(move.stage());
        applyContext(context.withStage(move.stage()));
        recordEvent(
                EventRecorder.EventReason.TlsMoved, "Next stage of TLS: " + move.stage().says());
        return move;
    }

    private void signCertificates(TlsStage stage) {
        certificates.sign(context, stage, CertificateRotation.LoadedCertificates.UNKNOWN);
    }

    /// The ConfigMap comes first: a new member must find itself in its configuration file.
    private void applyContext(RenderContext next) {
        EnsembleObjects desired;
        try {
            desired = dependencies.renderer().render(next);
        } catch (InvalidSpecException e) {
            throw new AssertionError("what is there was made of the same spec", e);
        }
        cluster.apply(desired.config(), snapshot.config());
        cluster.apply(desired.voterSet(), snapshot.members());
        StatefulSet observers = desired.observerSet();
        if (observers != null) {
            cluster.apply(observers, snapshot.observers());
        }
    }

    // Requests to the leader.

    private Step changeVoters(Step.ChangeVoters change) {
        // A stale StatefulSet could still show members that are being removed, which would get
        // their votes back.
        if (snapshot.members() == null || !cluster.isUnchanged(snapshot.members())) {
            return new Step.Wait(List.of("the current version of the StatefulSet"));
        }
        return changeMembers(
                change,
                new EnsembleClient.MembershipChange(
                        change.version(), serverLines(change.add()), change.remove()),
                change.leader(),
                change.add().isEmpty()
                        ? "remove the votes of " + podNames(change.remove())
                        : "give votes to " + podNames(change.add()),
                EventRecorder.EventReason.VotersChanged);
    }

    private Step changeObservers(Step.ChangeObservers change) {
        return changeMembers(
                change,
                new EnsembleClient.MembershipChange(
                        change.version(), serverLines(change.add()), change.remove()),
                change.leader(),
                change.add().isEmpty()
                        ? "remove the observers " + podNames(change.remove())
                        : "add the observers " + podNames(change.add()),
                EventRecorder.EventReason.ObserversChanged);
    }

    private Step removeClientPorts(Step.RemoveClientPorts remove) {
        return changeMembers(
                remove,
                new EnsembleClient.MembershipChange(
                        remove.version(), serverLines(remove.myids()), List.of()),
                remove.leader(),
                "remove the client ports from the configuration, since some clients would use them"
                        + " to bypass the Service",
                EventRecorder.EventReason.ClientPortsRemoved);
    }

    private SortedMap<Integer, String> serverLines(List<Integer> myids) {
        SortedMap<Integer, String> lines = new TreeMap<>();
        context.servers().stream()
                .filter(each -> myids.contains(each.myid()))
                .forEach(each -> lines.put(each.myid(), each.line()));
        return lines;
    }

    private Step changeMembers(
            Step step,
            EnsembleClient.MembershipChange change,
            int leaderMyid,
            String what,
            EventRecorder.EventReason event) {
        URI leader = Objects.requireNonNull(reading.adminRoots().get(leaderMyid));
        RequestOutcome outcome =
                dependencies.memberClient().changeMembers(leader, context.ensembleId(), change);
        return switch (outcome) {
            case RequestOutcome.Done _ -> {
                dependencies.events().clear(resource, EventRecorder.EventReason.ServerRefused);
                recordEvent(event, "The leader was asked to " + what);
                yield step;
            }
            case RequestOutcome.Refused(String why) ->
                    waitAfterRefusal(
                            EventRecorder.EventReason.ServerRefused,
                            "The leader refused to %s: %s".formatted(what, why));
            case RequestOutcome.Unknown(String why) ->
                    new Step.Wait(
                            List.of("the result of the request to %s: %s".formatted(what, why)));
        };
    }

    private String podNames(List<Integer> myids) {
        return String.join(" and ", myids.stream().map(this::podName).toList());
    }

    private String podName(int myid) {
        int observer = myid - spec.observers().firstMyid();
        return observer < 0
                ? Labels.pod(name, myid - spec.firstMyid())
                : Labels.pod(Labels.observers(name), observer);
    }

    private Step handOver(Step.HandOver handOver) {
        URI leader = Objects.requireNonNull(reading.adminRoots().get(handOver.from()));
        RequestOutcome outcome =
                dependencies.memberClient().handOver(leader, context.ensembleId(), handOver.to());
        String to = podNames(List.of(handOver.to()));
        return switch (outcome) {
            case RequestOutcome.Done _ -> {
                dependencies.events().clear(resource, EventRecorder.EventReason.ServerRefused);
                recordEvent(
                        EventRecorder.EventReason.HandOver,
                        "%s was asked to hand over leadership to %s: %s"
                                .formatted(
                                        podNames(List.of(handOver.from())), to, handOver.reason()));
                yield handOver;
            }
            case RequestOutcome.Refused(String why) -> {
                dependencies.backoff().refusalsOf(resource).recordHandOverRefusal(now);
                yield waitAfterRefusal(
                        EventRecorder.EventReason.ServerRefused,
                        "The leader refused to hand over leadership to %s: %s".formatted(to, why));
            }
            case RequestOutcome.Unknown(String why) ->
                    new Step.Wait(List.of("the result of the hand-over to " + to + ": " + why));
        };
    }

    // Volumes.

    private Step growVolume(Step.GrowVolume grow) {
        PersistentVolumeClaim claim = Objects.requireNonNull(snapshot.claims().get(grow.claim()));
        String refusal = cluster.growClaim(claim, grow.bytes());
        VolumeKind kind = VolumeKind.of(grow.claim());
        if (refusal != null) {
            dependencies.backoff().refusalsOf(resource).recordGrowthRefusal(kind, now, refusal);
            return new Step.Wait(List.of(grow.claim() + " to grow: " + refusal));
        }
        recordEvent(
                EventRecorder.EventReason.VolumeGrows,
                "Volume claim %s now requests %s"
                        .formatted(grow.claim(), spec.storage().sizes().get(kind)));
        return grow;
    }

    private Step replaceStatefulSet(Step.ReplaceStatefulSet replace) {
        StatefulSet set = replace.observers() ? snapshot.observers() : snapshot.members();
        if (cluster.deleteKeepingPods(Objects.requireNonNull(set))) {
            recordEvent(
                    EventRecorder.EventReason.SetReplaced,
                    "The StatefulSet is replaced without restarting its pods, so that new volumes"
                            + " have the new size");
        }
        return replace;
    }

    private Step deleteVolume(Step.DeleteVolume delete) {
        if (cluster.deleteClaim(namespace, delete.claim(), delete.uid())) {
            recordEvent(
                    EventRecorder.EventReason.VolumeDeleted,
                    "Deleted volume claim %s: its member was removed, and".formatted(delete.claim())
                            + " spec.storage.retention.whenScaled is Delete");
        }
        return delete;
    }

    // Events.

    private Step waitAfterRefusal(EventRecorder.EventReason what, String message) {
        dependencies.events().recordIfChanged(cluster, resource, what, what.name(), message);
        return new Step.Wait(List.of(message));
    }

    private void recordEvent(EventRecorder.EventReason what, String message) {
        dependencies.events().record(cluster, resource, what, message);
    }
}
