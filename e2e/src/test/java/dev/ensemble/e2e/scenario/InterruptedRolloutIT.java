package dev.ensemble.e2e.scenario;

import dev.ensemble.e2e.harness.Await;
import dev.ensemble.e2e.harness.Clients;
import dev.ensemble.e2e.harness.EnsembleView;
import dev.ensemble.e2e.harness.Operator;
import dev.ensemble.e2e.harness.Report;
import dev.ensemble.e2e.harness.Scenario;
import dev.ensemble.e2e.harness.ScenarioExtension;

import io.fabric8.kubernetes.api.model.Pod;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import java.time.Duration;
import java.util.List;
import java.util.Map;

/// Rolling restarts with failures: the leader fails, there is no leader at the start, the operator
/// fails and another takes over, and the API server rejects requests.
@Tag("long")
@ExtendWith(ScenarioExtension.class)
class InterruptedRolloutIT {
    private static final int MEMBERS = 3;

    @Test
    void rolloutCompletesAfterFailures(Scenario story) {
        EnsembleView ensemble = story.orders(3);
        story.awaitHealthy(ensemble, MEMBERS);
        try (Clients clients = story.clients(ensemble, Clients.Options.LONG_SESSIONS)) {
            var steps = new Steps(story, ensemble, clients);
            steps.leaderFails();
            steps.noLeader();
            story.operator().install("replicas=2");
            steps.operatorFails();
            steps.apiServerFails();
            clients.finishAndCheck();
        }
        story.assertHealthy(ensemble, MEMBERS, 0);
    }

    private record Steps(Scenario story, EnsembleView ensemble, Clients clients) {
        void leaderFails() {
            Map<String, String> before = ensemble.requestRestart();
            ensemble.awaitFirstRestart(before);
            String leader = ensemble.leader();
            story.faults().deleteAtOnce(leader);
            rolled("the leader failed in the middle", before);
        }

        void noLeader() {
            Map<String, String> before = ensemble.uids();
            before.keySet().forEach(pod -> story.faults().kill(story.cluster(), pod));
            ensemble.requestRestart();
            rolled("there was no leader when it began", before);
        }

        /// Kills the active operator, which does not release its Lease. The second operator has to
        /// wait until the Lease expires.
        void operatorFails() {
            Map<String, String> before = ensemble.requestRestart();
            ensemble.awaitFirstRestart(before);
            List<Pod> operators = story.operator().pods();
            var holder =
                    story.client()
                            .leases()
                            .inNamespace(Operator.NAMESPACE)
                            .withName("ensemble-operator")
                            .require()
                            .getSpec()
                            .getHolderIdentity();
            operators.stream()
                    .map(pod -> pod.getMetadata().getName())
                    .filter(holder::contains)
                    .forEach(pod ->
                            story.client()
                                    .pods()
                                    .inNamespace(Operator.NAMESPACE)
                                    .withName(pod)
                                    .withGracePeriod(0)
                                    .delete());
            rolled("%s failed, of %d operators".formatted(holder, operators.size()), before);
        }

        /// The API server rejects all evictions and changes for half a minute: an unresponsive
        /// webhook makes each such request fail with 500.
        void apiServerFails() {
            story.applyYaml(
                    """
                    apiVersion: admissionregistration.k8s.io/v1
                    kind: ValidatingWebhookConfiguration
                    metadata: {name: ensemble-e2e-broken}
                    webhooks:
                      - name: broken.ensemble.dev
                        clientConfig: {service: {name: nobody, namespace: %s}}
                        failurePolicy: Fail
                        sideEffects: None
                        timeoutSeconds: 1
                        admissionReviewVersions: [v1]
                        namespaceSelector:
                          matchLabels: {kubernetes.io/metadata.name: %s}
                        rules:
                          - apiGroups: ["", apps]
                            apiVersions: ["*"]
                            operations: [CREATE, UPDATE, DELETE]
                            resources: [pods/eviction, pods, statefulsets, configmaps]
                    """
                            .formatted(story.namespace(), story.namespace()));
            Map<String, String> before;
            try {
                before = ensemble.requestRestart();
                Await.sleep(Duration.ofSeconds(30));
                if (!ensemble.uids().equals(before)) {
                    throw new AssertionError("the webhook did not refuse everything");
                }
                story.say("while the API server refuses: " + ensemble.missing("Ready"));
            } finally {
                story.client()
                        .admissionRegistration()
                        .v1()
                        .validatingWebhookConfigurations()
                        .withName("ensemble-e2e-broken")
                        .delete();
            }
            rolled("the API server failed for half a minute", before);
        }

        private void rolled(String what, Map<String, String> before) {
            Duration took =
                    ensemble.awaitRollout(
                            "all members restarted although " + what, before, MEMBERS);
            clients.awaitProgress();
            story.say("rolling restart although %s: %s".formatted(what, Report.seconds(took)));
        }
    }
}
