package dev.ensemble.operator.resources;

import dev.ensemble.operator.api.EnsembleSpec;
import dev.ensemble.operator.api.EnsembleSpec.ClientCertificate;
import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.api.TlsStage;

import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.Volume;
import io.fabric8.kubernetes.api.model.VolumeMount;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/// Mounts the Secrets with keys and certificates into the pods and names their files in `zoo.cfg`.
/// The pod template contains nothing of their content, so a renewed certificate restarts no member:
/// kubelet replaces the files, and the members reload them.
///
/// All pods of a StatefulSet mount the same Secrets. So that a member can read only its own private
/// key, each key that the operator issues is encrypted, and a container sees one file of the Secret
/// with the passwords: that of its own pod. kubelet does not update a single mounted file, hence
/// the passwords never change.
final class TlsFiles {
    private static final String DIRECTORY = "/etc/ensemble-tls/";
    private static final String PEER = "peer";
    private static final String CLIENT = "client";
    private static final String TRUST = "trust";

    /// File with the certificate for clients that all members share. Ensembles have it until each
    /// member has a private key of its own.
    private static final String CLIENT_CERTIFICATE = "clients.pem";

    /// File with a member's certificate; the server replaces `{myid}`.
    private static final String OWN_CERTIFICATE = "{myid}.pem";

    private static final String PASSWORD = "password";

    /// Directory of the keys that the operator issues, for both kinds of connections.
    private static final String OWN = "own";

    /// Number of voters that get a certificate in advance, so that scaling up does not have to wait
    /// for one.
    private static final int CERTIFICATES_IN_ADVANCE = 9;

    private TlsFiles() {}

    /// Returns the TLS settings for `zoo.cfg`; empty without TLS.
    ///
    /// @param privateKeys whether the private keys that the operator issues are encrypted
    static Map<String, String> settings(TlsStage stage, EnsembleSpec spec, boolean privateKeys) {
        Map<String, String> lines = new LinkedHashMap<>();
        TlsStage.Side peers = stage.peers();
        if (peers.on()) {
            boolean speaks = peers.mode() != TlsStage.Mode.Accept;
            boolean only = peers.mode() == TlsStage.Mode.Required;
            lines.put("sslQuorum", Boolean.toString(speaks));
            lines.put("portUnification", Boolean.toString(!only));
            lines.put("sslQuorumReloadCertFiles", "true");
            String directory = DIRECTORY + (peers.ours() ? OWN : PEER);
            lines.put(
                    "ssl.quorum.keyStore.location",
                    directory + (peers.ours() ? "/" + OWN_CERTIFICATE : "/tls.crt"));
            if (peers.ours() && privateKeys) {
                lines.put("ssl.quorum.keyStore.passwordPath", DIRECTORY + PASSWORD);
            }
            lines.put("ssl.quorum.trustStore.location", directory + "/ca.crt");
        }
        TlsStage.Side clients = stage.clients();
        if (clients.on()) {
            ClientCertificate asked = clientAuth(spec);
            lines.put("secureClientPort", Integer.toString(Labels.SECURE_PORT));
            if (clients.mode() == TlsStage.Mode.Required) {
                lines.put("secureClientPortOnly", "true");
            }
            lines.put("client.certReload", "true");
            lines.put("ssl.clientAuth", asked.name().toLowerCase(Locale.ROOT));
            lines.put(
                    "ssl.keyStore.location",
                    DIRECTORY
                            + (clients.ours()
                                    ? OWN
                                            + "/"
                                            + (privateKeys ? OWN_CERTIFICATE : CLIENT_CERTIFICATE)
                                    : CLIENT + "/tls.crt"));
            if (clients.ours() && privateKeys) {
                lines.put("ssl.keyStore.passwordPath", DIRECTORY + PASSWORD);
            }
            if (asked != ClientCertificate.None) {
                lines.put(
                        "ssl.trustStore.location",
                        DIRECTORY
                                + (trustSecret(stage, spec) == null ? CLIENT : TRUST)
                                + "/ca.crt");
            }
        }
        return lines;
    }

    private static ClientCertificate clientAuth(EnsembleSpec spec) {
        EnsembleSpec.ClientTls client = spec.tls() == null ? null : spec.tls().client();
        return client == null ? ClientCertificate.None : client.clientAuth();
    }

    private static @Nullable String trustSecret(TlsStage stage, EnsembleSpec spec) {
        EnsembleSpec.ClientTls client = spec.tls() == null ? null : spec.tls().client();
        return client == null || !stage.clients().on() ? null : client.trustSecretName();
    }

    static List<Volume> volumes(RenderContext context) {
        List<Volume> volumes = new ArrayList<>();
        Map<String, String> secrets = secrets(context);
        if (needsPassword(context)) {
            secrets.put(PASSWORD, Labels.keyPasswords(context.name()));
        }
        secrets.forEach((name, secret) -> volumes.add(Volumes.secret("tls-" + name, secret)));
        return volumes;
    }

    /// @param set name of the StatefulSet
    static List<VolumeMount> mounts(RenderContext context, String set) {
        List<VolumeMount> mounts = new ArrayList<>();
        for (String name : secrets(context).keySet()) {
            mounts.add(mount(name));
        }
        if (needsPassword(context)) {
            VolumeMount password = mount(PASSWORD);
            password.setSubPathExpr(set + "-$(POD_INDEX)");
            mounts.add(password);
        }
        return mounts;
    }

    private static VolumeMount mount(String name) {
        return Volumes.readOnlyMount("tls-" + name, DIRECTORY + name);
    }

    private static boolean needsPassword(RenderContext context) {
        TlsStage stage = context.tls().stage();
        return context.defaults().podDefaults().hasPrivateKeys()
                && (stage.peers().ours() || stage.clients().ours());
    }

    /// Returns whether a pod can read an encrypted private key.
    static boolean hasPassword(PodSpec pod) {
        return pod.getVolumes() != null
                && pod.getVolumes().stream()
                        .anyMatch(each -> each.getName().equals("tls-" + PASSWORD));
    }

    private static Map<String, String> secrets(RenderContext context) {
        TlsStage stage = context.tls().stage();
        Map<String, String> secrets = new LinkedHashMap<>();
        String peer = stage.peers().secret();
        if (peer != null) {
            secrets.put(PEER, peer);
        }
        String client = stage.clients().secret();
        if (client != null) {
            secrets.put(CLIENT, client);
        }
        String trust = trustSecret(stage, context.spec());
        if (trust != null) {
            secrets.put(TRUST, trust);
        }
        if (stage.peers().ours() || stage.clients().ours()) {
            secrets.put(OWN, Labels.keys(context.name()));
        }
        return secrets;
    }

    /// Returns the subject alternative names of each certificate that the operator issues, sorted,
    /// by file name; empty if it issues none.
    ///
    /// @param stage TLS stage of the members now or next
    static Map<String, List<String>> certificateNames(RenderContext context, TlsStage stage) {
        Map<String, List<String>> leaves = new TreeMap<>();
        boolean privateKeys = context.defaults().podDefaults().hasPrivateKeys();
        if (stage.peers().ours() || (stage.clients().ours() && privateKeys)) {
            pods(context)
                    .forEach((myid, pod) ->
                            leaves.put(
                                    myid + ".pem",
                                    privateKeys
                                            ? ownNames(context, stage, pod, myid)
                                            : sorted(host(context, pod), identity(context, myid))));
        }
        if (stage.clients().ours() && (!privateKeys || context.tls().podsWithoutPasswordLeft())) {
            leaves.put(CLIENT_CERTIFICATE, clientNames(context));
        }
        return leaves;
    }

    /// Returns the pods that get a certificate, by myid.
    private static SortedMap<Integer, String> pods(RenderContext context) {
        SortedMap<Integer, String> pods = new TreeMap<>();
        for (int i = 0; i < Math.max(CERTIFICATES_IN_ADVANCE, context.size()); i++) {
            pods.put(context.spec().firstMyid() + i, Labels.pod(context.name(), i));
        }
        EnsembleSpec.Observers observers = context.spec().observers();
        for (int i = 0; i < Math.max(observers.replicas(), context.observerCount()); i++) {
            pods.put(observers.firstMyid() + i, Labels.pod(Labels.observers(context.name()), i));
        }
        return pods;
    }

    /// Returns the pod that alone can read each private key, by file name; empty if members share
    /// their keys.
    static Map<String, String> keyOwners(RenderContext context, TlsStage stage) {
        Map<String, String> owners = new TreeMap<>();
        if (context.defaults().podDefaults().hasPrivateKeys()
                && (stage.peers().ours() || stage.clients().ours())) {
            pods(context).forEach((myid, pod) -> owners.put(myid + ".pem", pod));
        }
        return owners;
    }

    /// Returns the names in a certificate that one member uses for members and clients. None of
    /// them matches another member, so no member can impersonate another.
    private static List<String> ownNames(
            RenderContext context, TlsStage stage, String pod, int myid) {
        List<String> names = new ArrayList<>();
        names.add(host(context, pod));
        names.add(host(context, pod) + "." + context.defaults().cluster().dnsDomain());
        if (stage.peers().ours()) {
            names.add(identity(context, myid));
        }
        if (stage.clients().ours()) {
            names.addAll(serviceNames(context));
        }
        return names.stream().distinct().sorted().toList();
    }

    private static String host(RenderContext context, String pod) {
        return pod + hostSuffix(context);
    }

    private static String identity(RenderContext context, int myid) {
        return "ensemble://" + context.ensembleId() + "/" + myid;
    }

    /// Returns the part of a member's host name after the name of its pod.
    static String hostSuffix(RenderContext context) {
        return "." + Labels.peers(context.name()) + "." + context.namespace() + ".svc";
    }

    /// Returns the host names that clients may use for the ensemble, sorted.
    static List<String> clientNames(RenderContext context) {
        List<String> names = new ArrayList<>(serviceNames(context));
        names.add("*" + hostSuffix(context));
        names.add("*" + hostSuffix(context) + "." + context.defaults().cluster().dnsDomain());
        return names.stream().distinct().sorted().toList();
    }

    private static List<String> serviceNames(RenderContext context) {
        String service = Labels.client(context.name()) + "." + context.namespace();
        List<String> internal =
                List.of(
                        "localhost",
                        Labels.client(context.name()),
                        service,
                        service + ".svc",
                        service + ".svc." + context.defaults().cluster().dnsDomain());
        return Stream.concat(internal.stream(), externalNames(context)).toList();
    }

    /// Returns the user's DNS names and IP addresses, and those of the load balancers.
    private static Stream<String> externalNames(RenderContext context) {
        EnsembleSpec.ClientTls client =
                context.spec().tls() == null ? null : context.spec().tls().client();
        if (client == null) {
            return Stream.empty();
        }
        List<String> names =
                new ArrayList<>(Objects.requireNonNullElse(client.dnsNames(), List.of()));
        names.addAll(Objects.requireNonNullElse(client.ipAddresses(), List.of()));
        if (Objects.requireNonNullElse(client.includeLoadBalancer(), true)) {
            names.addAll(context.clients().loadBalancers());
        }
        return names.stream();
    }

    private static List<String> sorted(String... names) {
        return Arrays.stream(names).sorted().toList();
    }
}
