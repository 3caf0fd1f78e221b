package dev.ensemble.operator.plan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import dev.ensemble.operator.api.TlsStage;
import dev.ensemble.operator.plan.BootstrapFacts.History;
import dev.ensemble.operator.plan.BootstrapFacts.Source;
import dev.ensemble.operator.plan.CertificateFacts.Ca;
import dev.ensemble.operator.plan.CertificateFacts.IssueState;
import dev.ensemble.operator.plan.Facts.Diagnosis;
import dev.ensemble.operator.plan.JobState.Phase;
import dev.ensemble.operator.plan.ObjectFacts.Change;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.List;
import java.util.Map;

/// The priorities between certificates, objects, the initial data and the members.
final class EnsemblePlanTest {
    private static final Change CONFIG = new Change.Apply(new ConfigMap(), null);
    private static final Change VOTERS = new Change.Apply(new StatefulSet(), null);
    private static final Diagnosis CONFLICT = new Diagnosis(ConditionReason.NameConflict, "taken");
    private static final Step RESTART =
            new Step.Restart(1, "e-0", "uid", Step.RestartMethod.EVICT, "");

    private boolean frozen;
    private List<Change> prerequisites = List.of();
    private List<Change> statefulSets = List.of();
    private CertificateFacts certificates = CertificateFacts.SETTLED;
    private BootstrapFacts bootstrap = new BootstrapFacts.None();
    private ObjectFacts.@Nullable RejectedPods rejected;
    private RebalanceFacts rebalance = RebalanceFacts.DISABLED;
    private Step memberStep = RESTART;

    private Decision decide() {
        var objects =
                new ObjectFacts(
                        prerequisites,
                        statefulSets,
                        List.of(),
                        List.of(),
                        null,
                        true,
                        false,
                        true,
                        rejected);
        return EnsemblePlan.decide(
                new Situation(
                        frozen,
                        null,
                        null,
                        RetentionFacts.SETTLED,
                        objects,
                        certificates,
                        bootstrap,
                        FactsBuilder.of(3).build(),
                        rebalance),
                _ -> memberStep);
    }

    private Step step() {
        return decide().step();
    }

    private static CertificateFacts ca(
            boolean due, @Nullable Diagnosis problem, boolean newToPods) {
        return new CertificateFacts(List.of(), new Ca(due, null, false, problem, newToPods));
    }

    @Test
    void rebalancingComesLast() {
        var none = new RebalanceFacts.Run("none", null, "", 0);
        rebalance = new RebalanceFacts(true, true, Map.of(1, none, 2, none, 3, none));
        assertEquals(RESTART, step());
        memberStep = new Step.Wait("an approval");
        assertEquals(memberStep, step());
        memberStep = new Step.Nothing();
        assertInstanceOf(Step.StartRebalance.class, step());
        frozen = true;
        assertEquals(memberStep, step());
    }

    @Test
    void certificatesComeBeforeObjectsAndObjectsBeforeMembers() {
        assertEquals(RESTART, step());
        prerequisites = List.of(CONFIG);
        statefulSets = List.of(VOTERS);
        assertEquals(new Step.ApplyObjects(List.of(CONFIG, VOTERS)), step());
        certificates = ca(true, null, true);
        assertEquals(new Step.UpdateCertificates(), step());
        frozen = true;
        assertEquals(new Step.Nothing(), step());
    }

    @Test
    void foreignSecretWithholdsOnlyPodsThatWouldNewlyMountIt() {
        statefulSets = List.of(VOTERS);
        certificates = ca(false, CONFLICT, false);
        assertEquals(new Decision(new Step.ApplyObjects(List.of(VOTERS)), CONFLICT), decide());
        certificates = ca(false, CONFLICT, true);
        assertEquals(new Decision(RESTART, CONFLICT), decide());
    }

    @Test
    void pendingCertificateDelaysOnlyTheNextTlsStage() {
        certificates =
                new CertificateFacts(
                        List.of(
                                new CertificateFacts.Request(
                                        "peer", new IssueState.Pending("no issuer"))),
                        Ca.CURRENT);
        assertEquals(RESTART, step());
        memberStep = new Step.AdvanceTls(TlsStage.OFF);
        assertEquals(new Step.Wait("Certificate peer to be issued: no issuer"), step());
    }

    @Test
    void rejectedPodsAreRetriedAndExplainTheWait() {
        var quota = new Diagnosis(ConditionReason.PodRefused, "quota");
        memberStep = new Step.Wait("e-0 to be created");
        rejected = new ObjectFacts.RejectedPods(false, quota, true);
        assertEquals(new Decision(new Step.RetryPods(false, "quota"), quota), decide());
        rejected = new ObjectFacts.RejectedPods(false, quota, false);
        assertEquals(new Step.Wait(List.of("quota", "e-0 to be created")), step());
    }

    @ParameterizedTest
    @CsvSource({
        "MISSING, false, RestoreBackup",
        "RUNNING, false, RestoreBackup",
        "RUNNING, true, Wait",
        "LEFTOVER, true, Wait",
        "FAILED, true, Nothing",
        "COMPLETE, false, Wait",
        "COMPLETE, true, MarkRestored"
    })
    void noMemberStartsBeforeTheRestoreIsRecorded(Phase phase, boolean pvcsExist, String step) {
        statefulSets = List.of(VOTERS);
        bootstrap = new BootstrapFacts.Restore(new JobState("restore", phase, ""), pvcsExist, null);
        assertEquals(step, step().getClass().getSimpleName());
        assertEquals(phase == Phase.FAILED, decide().problem() != null);
    }

    private static Source inspected(String job, @Nullable String inUse, History history) {
        return new Source(new JobState(job, Phase.COMPLETE, ""), inUse, history);
    }

    private void importing(Phase phase, Source... sources) {
        bootstrap =
                new BootstrapFacts.Import(
                        List.of(sources), new JobState("import", phase, ""), List.of("data"), true);
    }

    @Test
    void importTakesTheServerThatZooKeeperWouldElect() {
        Source olderEpoch = inspected("a", null, new History(4, 7, 0x4000000ffL));
        importing(
                Phase.MISSING,
                olderEpoch,
                new Source(new JobState("b", Phase.MISSING, ""), null, null));
        assertEquals(new Step.InspectZooKeeper(List.of(1)), step());
        importing(Phase.MISSING, olderEpoch, inspected("b", null, new History(5, 5, 0x500000001L)));
        assertEquals(new Step.ImportZooKeeper(1, 7), step());
    }

    @Test
    void completeImportIsDiscardedIfAServerRunsAgain() {
        var history = new History(5, 5, 1);
        importing(
                Phase.COMPLETE,
                inspected("a", null, history),
                inspected("b", "zk-1 runs", history));
        assertEquals(new Step.DeleteJobs(List.of("b", "import")), step());
    }

    @Test
    void outdatedMirrorIsNotRestartedOnceACutMayHaveBegun() {
        memberStep = new Step.Nothing();
        bootstrap = new BootstrapFacts.Migration("move", true, false, true);
        assertInstanceOf(Step.Restart.class, step());
        bootstrap = new BootstrapFacts.Migration("move", true, true, true);
        assertEquals(Step.Wait.planned("EnsembleMigration move to be complete"), step());
    }
}
