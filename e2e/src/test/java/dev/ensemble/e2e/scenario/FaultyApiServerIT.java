package dev.ensemble.e2e.scenario;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.e2e.client.FaultyApiProxy.Faults;
import dev.ensemble.e2e.harness.Await;
import dev.ensemble.e2e.harness.Clients;
import dev.ensemble.e2e.harness.EnsembleView;
import dev.ensemble.e2e.harness.OperatorWithFaultyApi;
import dev.ensemble.e2e.harness.PodHistory;
import dev.ensemble.e2e.harness.Report;
import dev.ensemble.e2e.harness.Scenario;
import dev.ensemble.e2e.harness.ScenarioExtension;

import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.Isolated;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;

/// Members are added, removed and restarted by operators that see changes late, get errors from the
/// API server, act at the same time as another operator, or crash during writes.
@Tag("long")
@ExtendWith(ScenarioExtension.class)
@Isolated
class FaultyApiServerIT {
    private static final Duration LONG = Scenario.TIMEOUT.multipliedBy(3);
    private static final Faults LATE = new Faults(4, 0, 0, 1);
    private static final Faults REJECTED = new Faults(0, 25, 0, 2);
    private static final Faults ENDING = new Faults(0, 0, 4, 3);

    @Test
    void changesAreSafeWithAFaultyApiServer(Scenario story) {
        story.operator().install("replicas=0");
        EnsembleView ensemble = story.orders(3);
        try (OperatorWithFaultyApi late = story.operatorWithFaultyApi("late", LATE)) {
            story.awaitHealthy(ensemble, 3);
            Map<String, String> pvcs = pvcs(story);
            try (Clients clients = story.clients(ensemble);
                    var diary =
                            new PodHistory(story.client(), story.namespace(), ensemble.name())) {
                var steps = new Steps(story, ensemble, clients, diary);
                try (OperatorWithFaultyApi rejected =
                        story.operatorWithFaultyApi("refused", REJECTED)) {
                    steps.changes("by two operators at once, one late and one refused");
                    assertTrue(count(rejected.finish(), "refusals") > 0, "nothing was refused");
                }
                assertTrue(count(late.finish(), "piecesOfWatches") > 0, "no event was delayed");
                try (OperatorWithFaultyApi ending = story.operatorWithFaultyApi("ending", ENDING)) {
                    steps.changes("by operators that crash during writes");
                    Properties counted = ending.finish();
                    assertTrue(count(counted, "endedBeforeAWrite") > 0, "no crash before a write");
                    assertTrue(count(counted, "endedBehindAWrite") > 0, "no crash after a write");
                }
                clients.finishAndCheck();
            }
            Map<String, String> now = pvcs(story);
            pvcs.forEach((name, uid) -> assertEquals(uid, now.get(name), name));
        }
        story.operator().install();
        story.assertHealthy(ensemble, 3, 0);
    }

    private static int count(Properties counted, String name) {
        return Integer.parseInt(counted.getProperty(name));
    }

    /// Returns the uids of the PVCs by name.
    private static Map<String, String> pvcs(Scenario story) {
        Map<String, String> pvcs = new TreeMap<>();
        for (PersistentVolumeClaim pvc : story.list(PersistentVolumeClaim.class)) {
            pvcs.put(pvc.getMetadata().getName(), pvc.getMetadata().getUid());
        }
        return pvcs;
    }

    private record Steps(Scenario story, EnsembleView ensemble, Clients clients, PodHistory diary) {
        /// Scales from 3 to 5 and back, then restarts all members. Each pod may be replaced only
        /// once.
        void changes(String how) {
            Duration up = scale(5);
            Duration down = scale(3);
            Map<String, String> before = ensemble.requestRestart();
            int births = diary.created().size();
            Duration roll =
                    Await.until(
                            "all restarted, " + how,
                            LONG,
                            () -> ensemble.missingForRollout(before, 3));
            clients.awaitProgress();
            List<String> born =
                    diary.created().stream()
                            .skip(births)
                            .map(PodHistory.CreatedPod::pod)
                            .sorted()
                            .toList();
            assertEquals(before.keySet().stream().sorted().toList(), born, how);
            story.say(
                    "%s: 3 to 5 in %s, to 3 in %s, all restarted in %s"
                            .formatted(
                                    how,
                                    Report.seconds(up),
                                    Report.seconds(down),
                                    Report.seconds(roll)));
        }

        private Duration scale(int members) {
            ensemble.setSpecField("replicas", Integer.toString(members));
            Duration took =
                    Await.until(
                            members + " members",
                            LONG,
                            () -> ensemble.missingForReadiness(members));
            clients.awaitProgress();
            assertEquals(members, ensemble.voters(), "voters");
            return took;
        }
    }
}
