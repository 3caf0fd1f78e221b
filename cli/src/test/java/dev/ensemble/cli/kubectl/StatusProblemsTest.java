package dev.ensemble.cli.kubectl;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.dataformat.yaml.YAMLFactory;

import dev.ensemble.operator.api.Ensemble;

import org.junit.jupiter.api.Test;

final class StatusProblemsTest {
    private static String problems(String yaml) throws JsonProcessingException {
        Ensemble resource = new ObjectMapper(new YAMLFactory()).readValue(yaml, Ensemble.class);
        return String.join(
                "\n",
                StatusProblems.of(resource).stream()
                        .map(each -> each.what() + ": " + each.message())
                        .toList());
    }

    private static String with(String conditions) {
        return """
        metadata: {name: orders, generation: 2}
        status:
          observedGeneration: 2
          conditions:
        """
                + conditions.indent(4);
    }

    @Test
    void healthyEnsembleHasNoProblems() throws JsonProcessingException {
        assertEquals(
                "",
                problems(
                        with(
                                """
                                - {type: Ready, status: "True", reason: AllMembersReady, message: fine}
                                - {type: Progressing, status: "False", reason: Settled, message: done}
                                - {type: Paused, status: "False", reason: NotPaused, message: at work}
                                - {type: Stalled, status: "False", reason: NotStalled, message: fine}
                                """)));
    }

    @Test
    void partitionIsListedOnceAlthoughAllMembersAreReady() throws JsonProcessingException {
        assertEquals(
                "network: member 1 cannot reach member 3",
                problems(
                        """
                        metadata: {name: orders, generation: 2}
                        status:
                          observedGeneration: 2
                          conditions: []
                          members:
                          - {myid: 1, ready: true, reasons: [member 1 cannot reach member 3]}
                          - {myid: 2, ready: true, reasons: [member 1 cannot reach member 3, other]}
                        """));
    }

    @Test
    void badConditionsAreListedWithTheirReason() throws JsonProcessingException {
        assertEquals(
                """
                Ready is False, Unschedulable: pod orders-1: no node is suitable
                Progressing is True, Waiting: Waiting for orders-1\
                """,
                problems(
                        with(
                                """
                                - {type: Ready, status: "False", reason: Unschedulable,
                                   message: "pod orders-1: no node is suitable"}
                                - {type: QuorumAvailable, status: "True", reason: QuorumPresent,
                                   message: fine}
                                - {type: Progressing, status: "True", reason: Waiting,
                                   message: Waiting for orders-1}
                                """)));
    }

    @Test
    void missingOperatorIsReported() throws JsonProcessingException {
        assertEquals(
                "operator: it has not processed this Ensemble yet; check that it is running",
                problems("metadata: {name: orders, generation: 1}"));
        assertEquals(
                "operator: it has not processed the current spec yet; check that it is running",
                problems(
                        """
                        metadata: {name: orders, generation: 3}
                        status: {observedGeneration: 2, conditions: []}
                        """));
    }

    @Test
    void memberThatIsNotReadyIsListedWithItsReasons() throws JsonProcessingException {
        assertEquals(
                "member orders-2: it crashes; it is out of sync",
                problems(
                        """
                        metadata: {name: orders, generation: 1}
                        status:
                          observedGeneration: 1
                          conditions: []
                          members:
                          - {myid: 1, name: orders-0, role: leader, ready: true, upToDate: true, restarts: 0,
                             reasons: [a warning]}
                          - {myid: 3, name: orders-2, role: unknown, ready: false, upToDate: true, restarts: 9,
                             reasons: [it crashes, it is out of sync]}
                        """));
    }
}
