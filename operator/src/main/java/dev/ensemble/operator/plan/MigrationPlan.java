package dev.ensemble.operator.plan;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.EnsembleMigrationSpec;
import dev.ensemble.operator.api.EnsembleMigrationStatus;
import dev.ensemble.operator.api.EnsembleStatus;
import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.plan.MigrationFacts.Mirror;

import io.fabric8.kubernetes.api.model.apps.StatefulSetSpec;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Decides the next step in replacing a running ZooKeeper with an Ensemble:
///
/// 1. Write the ZooKeeper servers into the status. The Ensemble's controller reads them there and
///    starts the first member as their mirror.
/// 2. Once the mirror is in sync, show a plan. ZooKeeper does not change before the user approves
///    it, and deleting the resource stops the mirror.
/// 3. After the approval, request the cutover until it succeeds: the mirror rejects it while
///    ZooKeeper has clients of its own.
/// 4. The member reports that it has formed, and the Ensemble's controller adds the others.
///
/// Once approved, the resource has a finalizer. A mirror that was stopped during a cutover would
/// finish it at its next start, so a deletion waits until the outcome is known.
public final class MigrationPlan {
    private static final String NEEDS_BOOTSTRAP = " with spec.bootstrap.fromMigration: true";

    private MigrationPlan() {}

    /// Phases of a migration, as its status shows them.
    public enum Phase {
        /// The mirror does not run yet, or has no connection with ZooKeeper's leader.
        Pending,
        Copying,
        /// The mirror has all data and serves clients. The user may approve the plan.
        Mirroring,
        /// The plan is approved. Each cutover is rejected while ZooKeeper has clients.
        Cutting,
        Moved,
        /// The user has to change something.
        Failed
    }

    public enum Action {
        NONE,
        REMOVE_FINALIZER,
        ADD_FINALIZER,
        /// Adds the finalizer, and requests the cutover once the resource has it.
        CUT
    }

    /// An action, and the status to report after it.
    ///
    /// @param servers the ZooKeeper servers to mirror; null if no mirror may run
    /// @param plan the id to approve; null if there is no plan
    public record Step(
            Action action,
            Phase phase,
            String message,
            @Nullable List<String> servers,
            @Nullable String plan) {}

    public static Step next(MigrationFacts facts) {
        Ensemble ensemble = facts.ensemble();
        String name = "Ensemble " + facts.name();
        List<String> servers = facts.servers();
        if (ensemble == null) {
            return noMirror(Phase.Pending, "there is no " + name + ": create it" + NEEDS_BOOTSTRAP);
        }
        boolean awaitsMigration = MigrationFacts.awaitsMigration(ensemble);
        if (facts.formed() && awaitsMigration && servers != null) {
            return moved(facts.spec(), servers, false);
        }
        if (facts.formed() || !awaitsMigration) {
            String why =
                    facts.formed() ? " has data of its own" : " starts without ZooKeeper's data";
            return noMirror(Phase.Failed, name + why + ": create another one" + NEEDS_BOOTSTRAP);
        }
        String first = facts.active();
        if (first != null && !first.equals(facts.resource().getMetadata().getName())) {
            return noMirror(
                    Phase.Pending,
                    "EnsembleMigration "
                            + first
                            + " moves ZooKeeper to the same Ensemble: delete one of them");
        }
        return servers == null ? findServers(facts) : follow(facts, ensemble, servers);
    }

    /// Returns what the deletion of the resource waits for; null if its finalizer may be removed. A
    /// mirror that does not respond may be about to finish a cutover.
    public static @Nullable Step awaitOutcome(MigrationFacts facts) {
        String why =
                switch (facts.mirror()) {
                    case Mirror.Running mirror -> mirror.cutting() ? "it is in progress" : null;
                    case Mirror.Member _ -> facts.firstPod() + " starts as a member";
                    case Mirror.Unknown(String reason) -> facts.firstPod() + " " + reason;
                };
        if (facts.ensemble() == null || facts.formed() || why == null) {
            return null;
        }
        String message = "the deletion waits until it is known whether the cutover is done: " + why;
        return new Step(Action.NONE, Phase.Cutting, message, facts.servers(), null);
    }

    /// @param hasOldNames whether the names of ZooKeeper's pods resolve to the members
    public static Step moved(
            EnsembleMigrationSpec spec, List<String> servers, boolean hasOldNames) {
        String advice =
                hasOldNames
                        ? "While this resource exists, the names of ZooKeeper's pods resolve to its"
                                + " members"
                        : "Anything written to ZooKeeper now is lost: "
                                + stopServers(spec, servers);
        String message =
                "Ensemble " + spec.ensembleRef().name() + " has replaced ZooKeeper. " + advice;
        return new Step(Action.NONE, Phase.Moved, message, servers, null);
    }

    private static Step noMirror(Phase phase, String message) {
        return new Step(Action.NONE, phase, message, null, null);
    }

    /// The servers are found only once: they remain ZooKeeper's voters if their StatefulSet is
    /// scaled down later.
    private static Step findServers(MigrationFacts facts) {
        List<String> servers = facts.spec().from().servers();
        if (servers == null) {
            String name = Objects.requireNonNull(facts.spec().from().statefulSet());
            StatefulSetSpec set = facts.zooKeeper();
            if (set == null) {
                return noMirror(
                        Phase.Pending, "there is no StatefulSet " + name + " in this namespace");
            }
            int replicas = Objects.requireNonNullElse(set.getReplicas(), 1);
            String service = set.getServiceName();
            if (replicas < 2 || service == null || service.isEmpty()) {
                String why =
                        replicas < 2
                                ? " has "
                                        + replicas
                                        + " replicas: a mirror needs at least 2 servers"
                                : " has no serviceName, so its pods have no names: set"
                                        + " spec.from.servers instead";
                return noMirror(Phase.Pending, "StatefulSet " + name + why);
            }
            int start =
                    set.getOrdinals() == null
                            ? 0
                            : Objects.requireNonNullElse(set.getOrdinals().getStart(), 0);
            String namespace = facts.resource().getMetadata().getNamespace();
            String suffix =
                    ".%s.%s.svc:%d:%d"
                            .formatted(service, namespace, Labels.PEER_PORT, Labels.CLIENT_PORT);
            servers =
                    IntStream.range(start, start + replicas)
                            .mapToObj(each -> name + "-" + each + suffix)
                            .toList();
        }
        return new Step(Action.NONE, Phase.Pending, "the mirror is being started", servers, null);
    }

    private static Step follow(MigrationFacts facts, Ensemble ensemble, List<String> servers) {
        Phase waiting = facts.isCutting() ? Phase.Cutting : Phase.Pending;
        return switch (facts.mirror()) {
            case Mirror.Unknown(String why) ->
                    await(facts, waiting, facts.firstPod() + " " + why + problem(ensemble));
            case Mirror.Member _ ->
                    await(
                            facts,
                            Phase.Cutting,
                            "the cutover is done; " + facts.firstPod() + " starts as a member");
            case Mirror.Running mirror when mirror.state().equals("mirroring") ->
                    inSync(facts, ensemble, servers, mirror);
            case Mirror.Running mirror when mirror.state().equals("stopped") -> {
                String pvcs =
                        ensemble.specOrDefaults().storage().volumes().keySet().stream()
                                .map(each -> each.claim(facts.name(), 0))
                                .collect(Collectors.joining(" and "));
                String message =
                        mirror.reason()
                                + ". If ZooKeeper has the right data, delete the Ensemble and its"
                                + " PVC "
                                + pvcs
                                + ", and create it again. That loses the mirror's copy, with any"
                                + " writes that ZooKeeper no longer has";
                yield new Step(Action.NONE, Phase.Failed, message, servers, null);
            }
            case Mirror.Running mirror -> {
                String advice =
                        facts.isCutting()
                                ? "the cutover is not done, and the mirror is not in sync. If"
                                        + " ZooKeeper was stopped, start it again: "
                                : "";
                yield await(
                        facts,
                        mirror.state().equals("copying") ? Phase.Copying : waiting,
                        advice + mirror.reason());
            }
        };
    }

    /// Keeps the servers and the plan of the stored status.
    private static Step await(MigrationFacts facts, Phase phase, String message) {
        EnsembleMigrationStatus before = Objects.requireNonNull(facts.resource().getStatus());
        return new Step(Action.NONE, phase, message, before.servers(), before.plan());
    }

    /// Returns a colon and the reason why the first pod cannot run, such as a missing Secret; empty
    /// if nothing is known.
    private static String problem(Ensemble ensemble) {
        EnsembleStatus status = ensemble.getStatus();
        return Stream.ofNullable(status == null ? null : status.conditions())
                .flatMap(List::stream)
                .filter(each -> "Ready".equals(each.getType()) && "False".equals(each.getStatus()))
                .filter(each -> !ConditionReason.Forming.name().equals(each.getReason()))
                .map(each -> ": " + each.getMessage())
                .findFirst()
                .orElse("");
    }

    /// Shows the plan, or cuts over if it is approved. The phase is stored before the first
    /// attempt.
    private static Step inSync(
            MigrationFacts facts, Ensemble ensemble, List<String> servers, Mirror.Running mirror) {
        if ("different".equals(mirror.digest())) {
            String message =
                    "the digest of all znodes differs from ZooKeeper's, also in a new copy: stop"
                            + " ZooKeeper and import its volumes into another Ensemble, by"
                            + " spec.bootstrap.fromZooKeeper";
            return new Step(Action.NONE, Phase.Failed, message, servers, null);
        }
        EnsembleStatus status = ensemble.getStatus();
        if (status == null || status.ensembleId() == null) {
            return new Step(
                    Action.NONE, Phase.Mirroring, "the Ensemble has no status yet", servers, null);
        }
        // Including the uid keeps an approval from carrying over to a recreated resource.
        List<String> basis = new ArrayList<>(servers);
        basis.addFirst(status.ensembleId());
        String id = PlanId.of(String.join("\n", basis), facts.resource().getMetadata().getUid());
        if (mirror.cutting()) {
            return new Step(Action.NONE, Phase.Cutting, "the cutover is in progress", servers, id);
        }
        if (id.equals(facts.spec().approvedPlan())) {
            Action action = facts.isCutting() ? Action.CUT : Action.ADD_FINALIZER;
            return new Step(action, Phase.Cutting, "the plan is approved", servers, id);
        }
        String plan =
                """
                Ensemble %s has all data of ZooKeeper%s. First let all clients connect to %s \
                instead of ZooKeeper. Until the cutover their writes still reach ZooKeeper. Then \
                approve this plan: as soon as ZooKeeper has no clients of its own, the Ensemble \
                continues on its own, with all data and sessions. Later writes to ZooKeeper are \
                lost, so then %s\
                """
                        .formatted(
                                facts.name(),
                                "equal".equals(mirror.digest()) ? ", and its digest is equal" : "",
                                status.endpoints() == null
                                        ? Labels.client(facts.name())
                                        : status.endpoints().client(),
                                stopServers(facts.spec(), servers));
        return new Step(Action.REMOVE_FINALIZER, Phase.Mirroring, plan, servers, id);
    }

    private static String stopServers(EnsembleMigrationSpec spec, List<String> servers) {
        String statefulSet = spec.from().statefulSet();
        return statefulSet == null
                ? "stop its servers: " + String.join(", ", servers)
                : "stop its servers: kubectl scale statefulset " + statefulSet + " --replicas=0";
    }
}
