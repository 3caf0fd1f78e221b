package dev.ensemble.operator.controller.ensemble;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.operator.api.EnsembleMigration;
import dev.ensemble.operator.api.EnsembleMigrationSpec;
import dev.ensemble.operator.api.EnsembleMigrationStatus;
import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.api.LocalEnsembleRef;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.VolumeProjection;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Objects;

/// An `Ensemble` that begins as a mirror of ZooKeeper. The tests write the status that
/// [MigrationReconciler] writes.
final class EnsembleMigrationTest extends OperatorOnMockServer {
    private static final String SPEC =
            "{replicas: 3, update: {minReadySeconds: 0}, bootstrap: {fromMigration: true}}";

    private void migrate(String name, String... servers) {
        migrate(name, null, servers);
    }

    private void migrate(
            String name, EnsembleMigrationSpec.@Nullable QuorumTls tls, String... servers) {
        migrate(name, new EnsembleMigrationSpec.From(List.of(servers), null, tls));
    }

    private void migrate(String name, EnsembleMigrationSpec.From from) {
        EnsembleMigration resource = named(new EnsembleMigration(), name);
        resource.setSpec(new EnsembleMigrationSpec(new LocalEnsembleRef(NAME), from, null));
        resource.setStatus(
                new EnsembleMigrationStatus(
                        "Pending", null, null, from.servers(), null, null, null, null, null, NAME));
        client.resource(resource).create();
    }

    private List<String> arguments() {
        return server().getArgs();
    }

    @Test
    void firstMemberMirrorsAndTheOthersFollowAfterTheCut() {
        members.silent(true); // A mirror reports no member status.
        create(SPEC);
        awaitCondition("Ready", "False Forming");
        assertNull(statefulSet(), "nobody may form an ensemble without data");

        migrate("first", "zk-0:2888:2181", "zk-1:2888:2181");
        await("the mirror", () -> statefulSet() != null);
        assertEquals(
                List.of(
                        "mirror",
                        "start",
                        "zk-0:2888:2181",
                        "zk-1:2888:2181",
                        "--config",
                        "/etc/ensemble/zoo.cfg",
                        "--myid",
                        "1",
                        "--plaintext"),
                arguments());
        assertEquals(1, replicas());
        assertTrue(!zooCfg().contains("server.2"), zooCfg());
        runControllers();
        String pod = Objects.requireNonNull(pod(0)).getMetadata().getUid();

        members.voters(1);
        members.silent(false);
        await("the record", () -> annotation(pvc(0), Labels.BOOTSTRAPPED) != null);
        await("the others", () -> replicas() == 3);
        assertEquals("serve", arguments().getFirst());
        assertEquals(pod, Objects.requireNonNull(pod(0)).getMetadata().getUid(), "no restart");
    }

    @Test
    void mirrorGetsTheFilesForSasl() {
        members.silent(true);
        create(SPEC);
        migrate(
                "first",
                new EnsembleMigrationSpec.From(
                        List.of("zk-0:2888:2181", "zk-1:2888:2181"),
                        null,
                        null,
                        new EnsembleMigrationSpec.QuorumSasl("login", "zkquorum/_HOST")));
        await("the mirror", () -> statefulSet() != null);
        assertEquals(
                List.of(
                        "--plaintext",
                        "--sasl",
                        "java.security.auth.login.config=/etc/zookeeper-sasl/login/jaas.conf",
                        "--sasl",
                        "quorum.auth.kerberos.servicePrincipal=zkquorum/_HOST",
                        "--sasl",
                        "java.security.krb5.conf=/etc/zookeeper-sasl/login/krb5.conf"),
                arguments().subList(8, arguments().size()));
        var mount = server().getVolumeMounts().getLast();
        var volume = podSpec().getVolumes().getLast();
        assertEquals("/etc/zookeeper-sasl/login", mount.getMountPath());
        assertEquals(mount.getName(), volume.getName());
        assertEquals("login", volume.getSecret().getSecretName());
    }

    @Test
    void mirrorGetsTheFilesForTls() {
        members.silent(true);
        create(SPEC);
        migrate(
                "first",
                new EnsembleMigrationSpec.QuorumTls(
                        "certs",
                        "zookeeper.keystore.jks",
                        "zookeeper.truststore.jks",
                        new EnsembleMigrationSpec.Password("passwords", "keystore-password"),
                        null,
                        false),
                "zk-0:2888:2181",
                "zk-1:2888:2181");
        await("the mirror", () -> statefulSet() != null);
        String files = "/etc/zookeeper-tls/certs/";
        String password = files + "passwords/passwords/keystore-password";
        assertEquals(
                List.of(
                        "--tls ssl.quorum.keyStore.location=" + files + "zookeeper.keystore.jks",
                        "--tls ssl.quorum.trustStore.location="
                                + files
                                + "zookeeper.truststore.jks",
                        "--tls ssl.quorum.keyStore.passwordPath=" + password,
                        "--tls ssl.quorum.trustStore.passwordPath=" + password,
                        "--tls ssl.quorum.hostnameVerification=false"),
                List.of(
                        String.join(" ", arguments().subList(8, arguments().size()))
                                .split(" (?=--tls)")));
        List<VolumeProjection> sources =
                podSpec().getVolumes().stream()
                        .filter(each -> each.getName().equals("zookeeper-tls"))
                        .flatMap(each -> each.getProjected().getSources().stream())
                        .toList();
        assertEquals(
                List.of("certs", "passwords"),
                sources.stream().map(each -> each.getSecret().getName()).toList());
        assertTrue(
                server().getVolumeMounts().stream()
                        .anyMatch(each -> each.getMountPath().equals("/etc/zookeeper-tls/certs")));

        runControllers();
        members.voters(1);
        members.silent(false);
        await("the others", () -> replicas() == 3);
        assertTrue(
                server().getVolumeMounts().stream()
                        .noneMatch(each -> each.getName().equals("zookeeper-tls")),
                "ZooKeeper's Secret may be deleted now");
    }

    @Test
    void mirrorEndsWithItsMigrationAndASecondTryWorks() {
        members.silent(true);
        create(SPEC);
        migrate("first", "zk-0:2888:2181", "zk-9:2888:2181");
        await("the mirror", () -> statefulSet() != null);
        runControllers();
        client.resources(EnsembleMigration.class).inNamespace(NAMESPACE).delete();
        await("its end", () -> replicas() == 0);
        // The mock server cannot evict, so the pod is not ready.
        retryOnConflict(() ->
                object(Pod.class, Labels.pod(NAME, 0))
                        .edit(it -> {
                            it.getStatus().getConditions().getFirst().setStatus("False");
                            return it;
                        }));
        assertEquals(List.of("mirror", "start", "--config"), arguments().subList(0, 3));

        migrate("second", "zk-0:2888:2181", "zk-1:2888:2181");
        await("the new mirror", () -> replicas() == 1);
        // The pod of the first attempt still exists.
        runControllers();
        await("its restart", () -> pod(0) == null);
        runControllers();
        assertNotNull(pod(0));
        assertEquals("zk-1:2888:2181", arguments().get(3));
    }
}
