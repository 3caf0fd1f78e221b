package dev.ensemble.operator.controller.recovery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.EnsembleRecovery;
import dev.ensemble.operator.api.EnsembleRecoverySpec;
import dev.ensemble.operator.api.EnsembleRecoveryStatus;
import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.controller.ensemble.EnsembleFixture;
import dev.ensemble.operator.controller.ensemble.MemberStatusBuilder;
import dev.ensemble.operator.controller.ensemble.MockApiServer;
import dev.ensemble.operator.controller.ensemble.ReadOnlyEnsembleClient;
import dev.ensemble.operator.memberclient.EnsembleClient;
import dev.ensemble.operator.memberclient.MemberStatus;

import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.net.URI;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/// Runs [RecoveryReconciler] against a mock API server, from the loss of the quorum to the recorded
/// decision.
final class RecoveryReconcilerTest extends MockApiServer {
    private static final Clock CLOCK =
            Clock.fixed(Instant.parse("2026-01-31T12:00:00Z"), ZoneOffset.UTC);

    private String role = "looking";
    private boolean silent;
    private String uid = "1234";

    /// Member 1 has data; members 2 and 3 lost theirs.
    private MemberStatus memberStatus(int myid) {
        MemberStatusBuilder saying = MemberStatusBuilder.of(myid).role("looking").outOfSync(99);
        if (myid != 1) {
            return saying.follows(null, 0).zxid("0x0").identity("blank", "0x" + myid).build();
        }
        return saying.follows(null, 4)
                .role(role)
                .configuration(
                        new MemberStatus.Configuration(
                                "0x100000001",
                                false,
                                List.of(
                                        new MemberStatus.Member(
                                                1, "participant", "0x1", null, null),
                                        new MemberStatus.Member(
                                                2, "participant", "0x22", null, null),
                                        new MemberStatus.Member(
                                                3, "participant", "0x33", null, null))))
                .quorum(role.equals("leader") ? new MemberStatus.Quorum(1, 1, 1, 0) : null)
                .build();
    }

    private Map<Integer, EnsembleClient.StatusAnswer> answers(Map<Integer, URI> members) {
        Map<Integer, EnsembleClient.StatusAnswer> answers =
                ReadOnlyEnsembleClient.answers(members, this::memberStatus);
        if (silent) {
            answers.replaceAll((_, _) -> new EnsembleClient.StatusAnswer.Unknown("hangs"));
        }
        return answers;
    }

    @BeforeEach
    void createEnsemble() {
        fixture.create(3);
    }

    private @Nullable EnsembleRecoveryStatus reconcile(
            @Nullable String approved, @Nullable EnsembleRecoveryStatus before) {
        EnsembleRecovery resource = named(new EnsembleRecovery(), "after-the-fire");
        resource.getMetadata().setUid(uid);
        resource.setSpec(new EnsembleRecoverySpec(NAME, approved, null));
        resource.setStatus(before);
        var control =
                new RecoveryReconciler(
                                fixture.environment(CLOCK),
                                (ReadOnlyEnsembleClient) this::answers,
                                EnsembleFixture.DEFAULTS)
                        .reconcile(resource, null);
        return control.getResource().map(EnsembleRecovery::getStatus).orElse(null);
    }

    private EnsembleRecoveryStatus reconcileToNewStatus(
            @Nullable String approved, @Nullable EnsembleRecoveryStatus before) {
        return Objects.requireNonNull(reconcile(approved, before), "no news");
    }

    private List<String> records() {
        return fixture.pvcAnnotations(Labels.RECOVERY);
    }

    /// The recovery restarts the survivor, whose deleted PVC would go with its pod.
    @Test
    void noPlanWhileTheLastCopyIsOnADeletedPvc() {
        var pvc = object(PersistentVolumeClaim.class, "data-orders-0");
        pvc.edit(it -> {
            it.addFinalizer("kubernetes.io/pvc-protection");
            return it;
        });
        pvc.delete();
        EnsembleRecoveryStatus status = Objects.requireNonNull(reconcile(null, null));
        assertEquals("NotPossible", status.phase());
        assertTrue(
                String.valueOf(status.message()).startsWith("a PVC of orders-0 was deleted"),
                status::message);
    }

    @Test
    void planIsShownAndChangesNothing() {
        EnsembleRecoveryStatus planned = reconcileToNewStatus(null, null);
        assertEquals("Planned", planned.phase());
        assertEquals(
                new EnsembleRecoveryStatus.Survivor("orders-0", 1, 4, "0x400000007"),
                planned.survivor());
        assertEquals(
                List.of(
                        "orders-0 holds data of epoch 4 up to 0x400000007",
                        "orders-1 holds no data",
                        "orders-2 holds no data"),
                planned.members());
        assertEquals("2afc05976114", planned.plan(), "the id that earlier releases show");
        assertNull(planned.decision());
        assertNull(reconcile(null, planned), "the same again is no news");
        assertNull(reconcile("000000000000", planned), "another plan was approved");
        assertEquals(List.of("", "", ""), records());
    }

    @Test
    void approvedPlanIsRecordedOnEveryPvc() {
        EnsembleRecoveryStatus planned = reconcileToNewStatus(null, null);
        String hash = planned.plan();
        EnsembleRecoveryStatus decided = reconcileToNewStatus(hash, planned);
        assertEquals("Recovering", decided.phase());
        String decision = "20260131T120000Z.1234,1,0x400000007";
        assertEquals(decision, decided.decision());
        assertEquals(List.of("", "", ""), records());
        // The decision stays the same, although the member no longer responds.
        silent = true;
        assertNull(reconcile(hash, decided));
        assertEquals(List.of(decision, decision, decision), records());
        assertEquals("Recovering", reconcileToNewStatus(hash, decided).phase());
    }

    /// Members would get the text as `--recovery`, and fail to start.
    @Test
    void malformedDecisionIsReportedAndReachesNoPvc() {
        EnsembleRecoveryStatus edited =
                reconcileToNewStatus(null, null).with("Recovering", "", "now");
        assertEquals(
                "status.decision 'now' is not of the form TIME.UID,MYID,ZXID: nothing is done",
                reconcileToNewStatus(null, edited).message());
        assertEquals(List.of("", "", ""), records());
    }

    @Test
    void planIsWithdrawnWhenFactsChange() {
        EnsembleRecoveryStatus planned = reconcileToNewStatus(null, null);
        silent = true;
        EnsembleRecoveryStatus now = reconcileToNewStatus(planned.plan(), planned);
        assertEquals("NotPossible", now.phase());
        assertNull(now.plan());
        assertNull(now.decision());
    }

    @Test
    void ensembleWithQuorumIsNotRecovered() {
        role = "leader";
        EnsembleRecoveryStatus status = reconcileToNewStatus(null, null);
        assertEquals("NotPossible", status.phase());
        assertTrue(
                String.valueOf(status.message()).contains("there is nothing to recover"),
                status::toString);
    }

    @Test
    void ensembleThatNeverFormedIsNotRecovered() {
        client.persistentVolumeClaims().inNamespace(NAMESPACE).delete();
        assertTrue(
                String.valueOf(reconcileToNewStatus(null, null).message())
                        .contains("never formed"));
        client.resources(Ensemble.class).inNamespace(NAMESPACE).delete();
        assertEquals("there is no Ensemble orders", reconcileToNewStatus(null, null).message());
    }

    @Test
    void approvalDoesNotCarryOverToARecreatedResource() {
        String approved = reconcileToNewStatus(null, null).plan();
        uid = "5678";
        EnsembleRecoveryStatus recreated = reconcileToNewStatus(approved, null);
        assertEquals("Planned", recreated.phase());
        assertNull(recreated.decision());
    }

    @Test
    void approvalExpiresWithTheNextRecovery() {
        String approved = reconcileToNewStatus(null, null).plan();
        fixture.annotatePvcs(Labels.RECOVERY, "20260131T110000Z.1234,1,0x400000007");
        EnsembleRecoveryStatus withoutStatus = reconcileToNewStatus(approved, null);
        assertEquals("Planned", withoutStatus.phase());
        assertNull(withoutStatus.decision());
    }
}
