package dev.ensemble.operator.kube;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.fabric8.kubernetes.api.model.Event;
import io.fabric8.kubernetes.api.model.EventBuilder;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;

/// Messages about a server that exits soon after each start, and about a pod that cannot be
/// created.
final class PodDiagnosisTest {
    @Test
    void firstErrorLineOfTheLogExplainsACrash() {
        assertEquals(
                "ensemble: /etc/ensemble/zoo.cfg: tickTime=x is not a number",
                PodDiagnosis.causeOfExit(
                        """
                        NOTE: Picked up JDK_JAVA_OPTIONS: -XX:MaxRAMPercentage=60
                        time=2026-11-21T15:36:46.223Z level=INFO logger=ServerNode msg=recovered

                        ensemble: /etc/ensemble/zoo.cfg: tickTime=x is not a number
                        java.lang.IllegalStateException: ended
                        """));
    }

    @Test
    void lastLineExplainsACrashWithoutErrorLine() {
        assertEquals(
                "time=2 level=INFO msg=b",
                PodDiagnosis.causeOfExit(
                        "NOTE: options\ntime=1 level=INFO msg=a\ntime=2 level=INFO msg=b\n"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "\n \n"})
    void emptyLogGivesNoExplanation(String log) {
        assertEquals("", PodDiagnosis.causeOfExit(log));
    }

    @Test
    void rejectionEndsWhenAPodIsCreated() {
        Event rejected = event("FailedCreate", "2026-11-21T15:36:46Z");
        assertEquals(rejected, PodDiagnosis.lastPodCreationRejection(List.of(rejected)));
        assertEquals(
                rejected,
                PodDiagnosis.lastPodCreationRejection(
                        List.of(event("SuccessfulCreate", "2026-11-21T15:36:45Z"), rejected)));
        assertNull(
                PodDiagnosis.lastPodCreationRejection(
                        List.of(rejected, event("SuccessfulCreate", "2026-11-21T15:36:47Z"))));
        assertNull(
                PodDiagnosis.lastPodCreationRejection(
                        List.of(event("SuccessfulCreate", "2026-11-21T15:36:47Z"))));
    }

    @Test
    void quotaRejectionNamesTheSpecFields() {
        String rejection =
                "pods \"orders-0\" is forbidden: failed quota: team: must specify limits.cpu for:"
                        + " server; requests.ephemeral-storage for: server";
        assertEquals(
                rejection
                        + ". Set spec.resources.limits.cpu, such as 1;"
                        + " spec.resources.requests.ephemeral-storage, such as 1Gi",
                PodDiagnosis.withSpecFields(rejection));
        String exceeded = "exceeded quota: team, requested: limits.cpu=1, used: limits.cpu=9";
        assertEquals(exceeded, PodDiagnosis.withSpecFields(exceeded));
    }

    private static Event event(String reason, String time) {
        return new EventBuilder()
                .withReason(reason)
                .withMessage("exceeded quota")
                .withLastTimestamp(time)
                .build();
    }
}
