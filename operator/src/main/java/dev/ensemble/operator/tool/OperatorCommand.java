package dev.ensemble.operator.tool;

import dev.ensemble.operator.controller.Environment;
import dev.ensemble.operator.controller.backup.BackupReconciler;
import dev.ensemble.operator.controller.backup.ScheduleReconciler;
import dev.ensemble.operator.controller.ensemble.EnsembleReconciler;
import dev.ensemble.operator.controller.ensemble.FactsReader;
import dev.ensemble.operator.controller.migration.MigrationReconciler;
import dev.ensemble.operator.controller.recovery.RecoveryReconciler;
import dev.ensemble.operator.controller.znode.TenantPolicyReconciler;
import dev.ensemble.operator.controller.znode.ZnodeReconciler;
import dev.ensemble.operator.kube.ClusterDetection;
import dev.ensemble.operator.memberclient.HttpEnsembleClient;
import dev.ensemble.operator.memberclient.RequestSigner;
import dev.ensemble.operator.resources.RenderContext;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.javaoperatorsdk.operator.Operator;
import io.javaoperatorsdk.operator.api.config.ControllerConfigurationOverrider;
import io.javaoperatorsdk.operator.api.config.LeaderElectionConfiguration;
import io.javaoperatorsdk.operator.api.config.LeaderElectionConfigurationBuilder;
import io.javaoperatorsdk.operator.api.monitoring.Metrics;
import io.javaoperatorsdk.operator.monitoring.micrometer.MicrometerMetrics;
import io.javaoperatorsdk.operator.processing.Controller;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/// `ensemble operator`: runs the controllers. This is the command of the operator's pod.
@Command(
        name = "operator",
        description = "Runs the operator, in the cluster of its pod or of KUBECONFIG.",
        mixinStandardHelpOptions = true)
public final class OperatorCommand implements Callable<Integer> {
    private static final Logger LOG = LoggerFactory.getLogger(OperatorCommand.class);
    private static final Duration MEMBER_TIMEOUT = Duration.ofSeconds(2);
    private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(10);
    private static final int REQUEST_RETRIES = 2;

    @Option(
            names = "--namespaces",
            split = ",",
            paramLabel = "NAMESPACE",
            defaultValue = "${env:ENSEMBLE_NAMESPACES:-}",
            description = "Namespaces to watch, separated by commas. Default: all.")
    private Set<String> namespaces = new TreeSet<>();

    @Option(
            names = "--server-image",
            defaultValue = "${env:ENSEMBLE_SERVER_IMAGE:-ensemble-server}",
            description = "Repository of the server's image. Default: ${DEFAULT-VALUE}")
    private String serverImage = "";

    @Option(
            names = "--server-tag",
            defaultValue = "${env:ENSEMBLE_SERVER_TAG:-}",
            description = "Tag of the server's image. Default: the operator's version.")
    private String serverTag = "";

    @Option(
            names = "--server-pull-policy",
            defaultValue = "${env:ENSEMBLE_SERVER_PULL_POLICY:-IfNotPresent}",
            description = "Pull policy of the server's image. Default: ${DEFAULT-VALUE}")
    private String pullPolicy = "";

    @Option(
            names = "--lease-namespace",
            paramLabel = "NAMESPACE",
            defaultValue = "${env:POD_NAMESPACE:-}",
            description =
                    "Namespace of the Lease for leader election between several operators. Default:"
                            + " no leader election.")
    private String leaseNamespace = "";

    @Option(
            names = "--lease-name",
            paramLabel = "NAME",
            defaultValue = "${env:ENSEMBLE_LEASE_NAME:-ensemble-operator}",
            description =
                    "Name of the Lease. Operators in one namespace that watch different namespaces"
                            + " need different names. Default: ${DEFAULT-VALUE}")
    private String leaseName = "";

    @Option(
            names = "--identity",
            paramLabel = "NAME",
            defaultValue = "${env:POD_NAME:-}",
            description = "Name of this operator in the Lease.")
    private String identity = "";

    @Option(
            names = "--port",
            defaultValue = "8080",
            description = "Port of /metrics, /livez and /healthz. Default: ${DEFAULT-VALUE}")
    private int port;

    @Override
    public Integer call() throws IOException, InterruptedException {
        namespaces.removeIf(String::isBlank);
        var metrics = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
        KubernetesClient client = OperatorClient.create();
        // By default Fabric8 retries a rejected request ten times over 20 seconds. An eviction that
        // the disruption budget denies would block the controller that long, and might succeed when
        // its reason no longer holds. Instead, the next reconciliation decides again.
        client.getConfiguration().setRequestRetryBackoffLimit(REQUEST_RETRIES);
        RequestSigner signer = OperatorKey.load(client, leaseNamespace, Clock.systemUTC());
        var members = new HttpEnsembleClient(MEMBER_TIMEOUT, signer);
        var defaults =
                new RenderContext.OperatorDefaults(
                        serverImage,
                        serverTag.isEmpty() ? Release.current().version() : serverTag,
                        pullPolicy,
                        signer.pem(),
                        leaseNamespace);
        Operator operator =
                new Operator(overrider -> {
                    overrider
                            .withKubernetesClient(client)
                            .withMetrics(sdkMetrics(metrics))
                            // An operator that is limited to some namespaces may not read CRDs.
                            .checkingCRDAndValidateLocalModel(false)
                            .withStopOnInformerErrorDuringStartup(false);
                    LeaderElectionConfiguration lease = lease();
                    if (lease != null) {
                        overrider.withLeaderElectionConfiguration(lease);
                    }
                });
        operator.register(
                new EnsembleReconciler(client, members, defaults, metrics, Clock.systemUTC()),
                this::watchNamespaces);
        var environment =
                Environment.of(client, FactsReader.AdminAddress::inCluster, Clock.systemUTC());
        var jobDefaults = ClusterDetection.complete(client, defaults);
        operator.register(
                new RecoveryReconciler(environment, members, jobDefaults), this::watchNamespaces);
        operator.register(
                new BackupReconciler(environment, members, members, jobDefaults, metrics),
                this::watchNamespaces);
        operator.register(new ScheduleReconciler(client, Clock.systemUTC()), this::watchNamespaces);
        operator.register(
                new ZnodeReconciler(environment, members, members), this::watchNamespaces);
        operator.register(
                new TenantPolicyReconciler(environment, members, members), this::watchNamespaces);
        operator.register(
                new MigrationReconciler(environment, members, client), this::watchNamespaces);
        new JvmMemoryMetrics().bindTo(metrics);
        try (var health = OperatorHttp.start(port, () -> brokenWatches(operator), metrics)) {
            LOG.atInfo()
                    .addKeyValue("version", Release.current().version())
                    .addKeyValue("namespaces", namespaces.isEmpty() ? "all" : namespaces)
                    .addKeyValue("port", health.port())
                    .log("starting");
            Runtime.getRuntime()
                    .addShutdownHook(new Thread(() -> finishReconciliations(operator), "shutdown"));
            operator.start();
            new CountDownLatch(1).await(); // Runs until the process is stopped.
        }
        return 0;
    }

    @SuppressWarnings("removal") // Its successor renames the metrics, which dashboards depend on.
    private static Metrics sdkMetrics(MeterRegistry registry) {
        return MicrometerMetrics.withoutPerResourceMetrics(registry);
    }

    /// An operator that is waiting for the Lease has no broken watches: it is ready to take over.
    private static Set<String> brokenWatches(Operator operator) {
        var info = operator.getRuntimeInfo();
        if (!info.isStarted()) {
            return Set.of();
        }
        return info.unhealthyEventSources().entrySet().stream()
                .filter(each -> !each.getValue().isEmpty())
                .map(Map.Entry::getKey)
                .collect(Collectors.toSet());
    }

    /// Lets running reconciliations finish and starts no new ones. With leader election the SDK
    /// installs no shutdown hook, and `Operator.stop` would deadlock in one: it releases the Lease,
    /// which calls `System.exit`.
    static void finishReconciliations(Operator operator) {
        for (Object each : operator.getRegisteredControllers()) {
            ((Controller<?>) each).getEventProcessor().stop();
        }
        ExecutorService threads =
                operator.getConfigurationService()
                        .getExecutorServiceManager()
                        .reconcileExecutorService();
        threads.shutdown();
        try {
            boolean finished =
                    threads.awaitTermination(SHUTDOWN_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
            LOG.atInfo().addKeyValue("reconciliationsFinished", finished).log("stopping");
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void watchNamespaces(ControllerConfigurationOverrider<?> overrider) {
        if (namespaces.isEmpty()) {
            overrider.watchingAllNamespaces();
        } else {
            overrider.settingNamespaces(namespaces);
        }
    }

    private @Nullable LeaderElectionConfiguration lease() {
        if (leaseNamespace.isEmpty()) {
            return null;
        }
        return LeaderElectionConfigurationBuilder.aLeaderElectionConfiguration(leaseName)
                .withLeaseNamespace(leaseNamespace)
                .withIdentity(identity.isEmpty() ? null : identity)
                .build();
    }
}
