package dev.ensemble.operator.resources;

import dev.ensemble.operator.api.EnsembleMigrationSpec;
import dev.ensemble.operator.api.EnsembleSpec;
import dev.ensemble.operator.api.Labels;

import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.Volume;
import io.fabric8.kubernetes.api.model.VolumeBuilder;
import io.fabric8.kubernetes.api.model.VolumeProjection;
import io.fabric8.kubernetes.api.model.VolumeProjectionBuilder;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.api.model.apps.StatefulSetBuilder;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/// The voters' StatefulSet of an ensemble that mirrors ZooKeeper. Its only pod runs `ensemble
/// mirror start` instead of `ensemble serve`.
///
/// The revision is that of a template with `serve`, so once the mirror has become a member, its
/// process keeps running and the pod is not outdated. The command in its arguments then behaves
/// like `serve`.
public final class MirrorSet {
    private static final String TLS = "zookeeper-tls";
    private static final String DIRECTORY = "/etc/zookeeper-tls/";
    private static final String SASL = "zookeeper-sasl";
    private static final String SASL_DIRECTORY = "/etc/zookeeper-sasl/";

    private MirrorSet() {}

    /// Returns the StatefulSet. Without servers it has no pod, and its arguments would let none
    /// start: `serve` would form an ensemble without data.
    ///
    /// @param serving the StatefulSet of the first member alone
    /// @param servers the ZooKeeper servers
    /// @param from how to connect to them; null without a migration
    static StatefulSet of(
            StatefulSet serving,
            EnsembleSpec spec,
            List<String> servers,
            EnsembleMigrationSpec.@Nullable From from) {
        EnsembleMigrationSpec.QuorumTls tls = from == null ? null : from.tls();
        EnsembleMigrationSpec.QuorumSasl sasl = from == null ? null : from.sasl();
        List<String> arguments = new ArrayList<>(List.of("mirror", "start"));
        arguments.addAll(servers);
        arguments.addAll(
                List.of(
                        "--config",
                        "/etc/ensemble/" + MemberConfigMap.ZOO_CFG,
                        "--myid",
                        Integer.toString(spec.firstMyid())));
        // TLS between the members does not imply TLS to ZooKeeper.
        arguments.addAll(tls == null ? List.of("--plaintext") : tlsOptions(tls));
        if (sasl != null) {
            arguments.addAll(saslOptions(sasl, KerberosFiles.of(spec) != null));
        }
        StatefulSet set = new StatefulSetBuilder(serving).build();
        if (servers.isEmpty()) {
            set.getSpec().setReplicas(0);
        }
        PodSpec pod = set.getSpec().getTemplate().getSpec();
        Container server = Objects.requireNonNull(server(pod));
        server.setArgs(arguments);
        if (tls != null) {
            mount(pod, server, files(tls), DIRECTORY + tls.secretName());
        }
        if (sasl != null) {
            Volume files = Volumes.secret(SASL, sasl.secretName());
            mount(pod, server, files, SASL_DIRECTORY + sasl.secretName());
        }
        return set;
    }

    private static void mount(PodSpec pod, Container server, Volume volume, String path) {
        pod.setVolumes(with(pod.getVolumes(), volume));
        server.setVolumeMounts(
                with(server.getVolumeMounts(), Volumes.readOnlyMount(volume.getName(), path)));
    }

    /// @param hasKrb5Conf whether the member has a `krb5.conf`. A process can have only one
    private static List<String> saslOptions(
            EnsembleMigrationSpec.QuorumSasl sasl, boolean hasKrb5Conf) {
        String directory = SASL_DIRECTORY + sasl.secretName();
        List<String> keys = new ArrayList<>();
        keys.add("java.security.auth.login.config=" + directory + "/jaas.conf");
        if (sasl.servicePrincipal() != null) {
            keys.add("quorum.auth.kerberos.servicePrincipal=" + sasl.servicePrincipal());
            if (!hasKrb5Conf) {
                keys.add("java.security.krb5.conf=" + directory + "/krb5.conf");
            }
        }
        return keys.stream().flatMap(key -> Stream.of("--sasl", key)).toList();
    }

    /// Returns the options of `mirror start`. The paths contain the names of all Secrets and
    /// password keys, so that [#isOutdated] can detect from the arguments that a pod has different
    /// files.
    private static List<String> tlsOptions(EnsembleMigrationSpec.QuorumTls tls) {
        String directory = DIRECTORY + tls.secretName() + "/";
        Map<String, String> keys = new LinkedHashMap<>();
        keys.put("keyStore.location", directory + tls.keyStore());
        keys.put("trustStore.location", directory + tls.trustStore());
        passwords(tls)
                .forEach((store, password) ->
                        keys.put(store + ".passwordPath", directory + path(password)));
        if (!tls.hostnameVerification()) {
            keys.put("hostnameVerification", "false");
        }
        return keys.entrySet().stream()
                .flatMap(each ->
                        Stream.of("--tls", "ssl.quorum." + each.getKey() + "=" + each.getValue()))
                .toList();
    }

    /// Returns the passwords by store, `keyStore` or `trustStore`, each with the name of its
    /// Secret.
    private static Map<String, EnsembleMigrationSpec.Password> passwords(
            EnsembleMigrationSpec.QuorumTls tls) {
        Map<String, EnsembleMigrationSpec.Password> passwords = new LinkedHashMap<>();
        if (tls.keyStorePassword() != null) {
            passwords.put("keyStore", tls.keyStorePassword());
            passwords.put("trustStore", tls.keyStorePassword());
        }
        if (tls.trustStorePassword() != null) {
            passwords.put("trustStore", tls.trustStorePassword());
        }
        passwords.replaceAll((_, password) ->
                new EnsembleMigrationSpec.Password(
                        Objects.requireNonNullElse(password.secretName(), tls.secretName()),
                        password.key()));
        return passwords;
    }

    private static String path(EnsembleMigrationSpec.Password password) {
        return "passwords/" + password.secretName() + "/" + password.key();
    }

    /// Returns the volume with all files of the Secret, and the passwords in their own directory.
    private static Volume files(EnsembleMigrationSpec.QuorumTls tls) {
        List<VolumeProjection> sources = new ArrayList<>();
        sources.add(
                new VolumeProjectionBuilder()
                        .withNewSecret()
                        .withName(tls.secretName())
                        .endSecret()
                        .build());
        passwords(tls).values().stream()
                .distinct()
                .forEach(password ->
                        sources.add(
                                new VolumeProjectionBuilder()
                                        .withNewSecret()
                                        .withName(password.secretName())
                                        .addNewItem()
                                        .withKey(password.key())
                                        .withPath(path(password))
                                        .endItem()
                                        .endSecret()
                                        .build()));
        return new VolumeBuilder()
                .withName(TLS)
                .withNewProjected()
                .withDefaultMode(Volumes.READABLE_BY_GROUP)
                .withSources(sources)
                .endProjected()
                .build();
    }

    private static <T> List<T> with(List<T> before, T added) {
        List<T> all = new ArrayList<>(before);
        all.add(added);
        return all;
    }

    /// Returns whether a pod differs from those that the StatefulSet creates now.
    public static boolean isOutdated(Pod pod, StatefulSet set) {
        Container running = server(pod.getSpec());
        Container wanted = server(set.getSpec().getTemplate().getSpec());
        return running != null
                && wanted != null
                && !(running.getArgs().equals(wanted.getArgs())
                        && Objects.equals(
                                pod.getMetadata().getAnnotations().get(Labels.REVISION),
                                set.getMetadata().getAnnotations().get(Labels.REVISION)));
    }

    private static @Nullable Container server(@Nullable PodSpec pod) {
        return pod == null
                ? null
                : pod.getContainers().stream()
                        .filter(each -> "server".equals(each.getName()))
                        .findFirst()
                        .orElse(null);
    }
}
