package dev.ensemble.operator.resources;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.EnsembleSpec;
import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.api.TlsStage;
import dev.ensemble.operator.api.VolumeKind;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.ConfigMapBuilder;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.SecretBuilder;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// All values that the Kubernetes objects of an ensemble are built from.
///
/// @param uid uid of the `Ensemble`, which owns the objects
/// @param tls progress of the members' TLS transition
/// @param observerSet the observers' StatefulSet; null if the ensemble never had observers
/// @param defaults the operator's defaults for all ensembles
public record RenderContext(
        String name,
        String namespace,
        String uid,
        EnsembleSpec spec,
        DataRecord data,
        VoterSet voterSet,
        TlsState tls,
        @Nullable ObserverSet observerSet,
        OperatorDefaults defaults,
        ClientAccess clients) {

    /// Annotation of StatefulSet and ConfigMap that records [ClientAccess#monitoringCommands].
    public static final String MONITORING_COMMANDS = "ensemble.dev/monitoring-commands";

    private static final String WHITELIST = "4lw.commands.whitelist";

    /// Facts about client access that are not in the spec.
    ///
    /// @param monitoringCommands whether `ruok`, `mntr` and `conf` are allowed by default. This is
    ///   decided once, so that an upgrade opens nothing in an existing ensemble
    /// @param loadBalancers host names and IP addresses of the external Services
    public record ClientAccess(boolean monitoringCommands, List<String> loadBalancers) {
        public static final ClientAccess NONE = new ClientAccess(false, List.of());
    }

    /// What the objects record about the ensemble's data.
    ///
    /// @param ensembleId identity of the data: the uid of the `Ensemble` that it was first created
    ///   for. It survives the deletion of that object together with the volumes
    /// @param bootstrappedAt when the ensemble first formed; null before that
    /// @param recovery decision on the latest quorum-loss recovery, in the form that members read;
    ///   null if there was none
    public record DataRecord(
            String ensembleId, @Nullable String bootstrappedAt, @Nullable String recovery) {}

    /// The voters' StatefulSet.
    ///
    /// @param size number of voters' pods that should exist now, on the way to `spec.replicas`
    /// @param pvcTemplates PVC templates of the voters' StatefulSet
    public record VoterSet(int size, Map<VolumeKind, PvcTemplate> pvcTemplates) {}

    /// The observers' StatefulSet.
    ///
    /// @param size number of observers' pods that should exist now, on the way to
    ///   `spec.observers.replicas`
    /// @param pvcTemplates its PVC templates
    public record ObserverSet(int size, Map<VolumeKind, PvcTemplate> pvcTemplates) {}

    /// Progress of the members from plaintext to TLS or back.
    ///
    /// @param stage stage that the members are configured for
    /// @param plaintextPodsLeft whether some pods still have the plaintext client port
    /// @param peersByDefault whether members use TLS among each other by default
    /// @param podsWithoutPasswordLeft whether some pods cannot read an encrypted private key
    public record TlsState(
            TlsStage stage,
            boolean plaintextPodsLeft,
            boolean peersByDefault,
            boolean podsWithoutPasswordLeft) {
        /// The state of an ensemble that uses TLS only where its spec asks for it.
        public TlsState(TlsStage stage, boolean plaintextPodsLeft) {
            this(stage, plaintextPodsLeft, false, false);
        }
    }

    /// Values of an ensemble without observers that was never recovered and has reached the TLS
    /// stage of its spec.
    public RenderContext(
            String name,
            String namespace,
            String uid,
            EnsembleSpec spec,
            String ensembleId,
            @Nullable String bootstrappedAt,
            int size,
            Map<VolumeKind, PvcTemplate> pvcTemplates,
            OperatorDefaults defaults) {
        this(
                name,
                namespace,
                uid,
                spec,
                new DataRecord(ensembleId, bootstrappedAt, null),
                new VoterSet(size, pvcTemplates),
                new TlsState(TlsStage.target(name, spec), false),
                null,
                defaults,
                ClientAccess.NONE);
    }

    public String ensembleId() {
        return data.ensembleId();
    }

    public @Nullable String bootstrappedAt() {
        return data.bootstrappedAt();
    }

    public int size() {
        return voterSet.size();
    }

    public Map<VolumeKind, PvcTemplate> pvcTemplates() {
        return voterSet.pvcTemplates();
    }

    /// Values that the operator gives to every ensemble.
    ///
    /// @param podDefaults defaults for the pod template
    /// @param operatorKeys PEM public keys with which members authenticate the operator
    /// @param operatorNamespace namespace of the operator, for the NetworkPolicy; empty if it runs
    ///   outside the cluster
    /// @param peerTls whether members of new ensembles use TLS among each other by default
    public record OperatorDefaults(
            PodDefaults podDefaults,
            String operatorKeys,
            String operatorNamespace,
            ClusterTraits cluster,
            boolean peerTls) {
        /// Defaults for a typical cluster, without TLS.
        public OperatorDefaults(
                PodDefaults podDefaults, String operatorKeys, String operatorNamespace) {
            this(podDefaults, operatorKeys, operatorNamespace, ClusterTraits.COMMON, false);
        }

        /// Defaults with the newest version of the pod template.
        ///
        /// @param repository repository of the server's image where the spec names none
        /// @param pullPolicy null for `IfNotPresent`
        public OperatorDefaults(
                String repository,
                String tag,
                @Nullable String pullPolicy,
                String operatorKeys,
                String operatorNamespace) {
            this(
                    new PodDefaults(
                            PodDefaults.NEWEST_TEMPLATE,
                            repository,
                            tag,
                            pullPolicy == null ? "IfNotPresent" : pullPolicy),
                    operatorKeys,
                    operatorNamespace);
        }

        /// Defaults of an operator outside the cluster.
        public OperatorDefaults(
                String repository, String tag, @Nullable String pullPolicy, String operatorKeys) {
            this(repository, tag, pullPolicy, operatorKeys, "");
        }

        /// Returns a copy with the defaults that an existing ensemble was created with.
        public OperatorDefaults withPodDefaults(PodDefaults nextDefaults) {
            return new OperatorDefaults(
                    nextDefaults, operatorKeys, operatorNamespace, cluster, peerTls);
        }

        /// Returns a copy for another cluster, with TLS between the members of new ensembles.
        public OperatorDefaults withCluster(ClusterTraits traits) {
            return new OperatorDefaults(podDefaults, operatorKeys, operatorNamespace, traits, true);
        }
    }

    /// Returns the server's image.
    public String image() {
        EnsembleSpec.Image image = spec.image();
        String repository =
                image == null || image.repository() == null
                        ? defaults.podDefaults().repository()
                        : image.repository();
        if (image != null && image.digest() != null) {
            return repository + "@" + image.digest();
        }
        if (image != null && image.tag() != null) {
            return repository + ":" + image.tag();
        }
        return repository
                + ":"
                + (spec.version() == null ? defaults.podDefaults().tag() : spec.version());
    }

    /// Returns when nodes pull the image. Always set, because the API server's default depends on
    /// the tag.
    public String pullPolicy() {
        EnsembleSpec.Image image = spec.image();
        if (image != null && image.pullPolicy() != null) {
            return image.pullPolicy().name();
        }
        return defaults.podDefaults().pullPolicy();
    }

    /// Returns a copy with a different number of voter pods.
    public RenderContext withSize(int nextSize) {
        return with(nextSize, tls, observerSet);
    }

    public RenderContext withStage(TlsStage stage) {
        return with(
                size(),
                new TlsState(
                        stage,
                        tls.plaintextPodsLeft(),
                        tls.peersByDefault(),
                        tls.podsWithoutPasswordLeft()),
                observerSet);
    }

    /// Returns a copy with a different number of observer pods.
    public RenderContext withObservers(int nextSize) {
        Map<VolumeKind, PvcTemplate> volumes =
                observerSet == null ? PvcTemplate.of(spec) : observerSet.pvcTemplates();
        return with(size(), tls, new ObserverSet(nextSize, volumes));
    }

    /// Returns the TLS stage that the ensemble has to reach.
    public TlsStage tlsTarget() {
        return TlsStage.target(name, spec, tls.peersByDefault());
    }

    /// Returns the number of observers' pods that should exist now.
    public int observerCount() {
        return observerSet == null ? 0 : observerSet.size();
    }

    public RenderContext withPodDefaults(PodDefaults nextDefaults) {
        return with(size(), tls, observerSet, defaults.withPodDefaults(nextDefaults));
    }

    private RenderContext with(
            int nextSize, TlsState nextTls, @Nullable ObserverSet nextObserverSet) {
        return with(nextSize, nextTls, nextObserverSet, defaults);
    }

    private RenderContext with(
            int nextSize,
            TlsState nextTls,
            @Nullable ObserverSet nextObserverSet,
            OperatorDefaults nextDefaults) {
        return new RenderContext(
                name,
                namespace,
                uid,
                spec,
                data,
                new VoterSet(nextSize, pvcTemplates()),
                nextTls,
                nextObserverSet,
                nextDefaults,
                clients);
    }

    public RenderContext withClients(ClientAccess next) {
        return new RenderContext(
                name, namespace, uid, spec, data, voterSet, tls, observerSet, defaults, next);
    }

    /// Returns the common name of the certificates that the operator issues; null lets the operator
    /// choose. A member has one certificate for clients and peers, so the name for clients wins.
    public @Nullable String commonName(TlsStage stage) {
        EnsembleSpec.Tls given = spec.tls();
        String forClients =
                given == null || given.client() == null || !stage.clients().ours()
                        ? null
                        : given.client().commonName();
        String forPeers =
                given == null || given.peer() == null || !stage.peers().ours()
                        ? null
                        : given.peer().commonName();
        return forClients != null ? forClients : forPeers;
    }

    /// Returns the subject alternative names of each certificate that the operator issues, sorted,
    /// by file name; empty if it issues none.
    ///
    /// @param stage TLS stage of the members now or next
    public Map<String, List<String>> certificateNames(TlsStage stage) {
        return TlsFiles.certificateNames(this, stage);
    }

    /// Returns the pod that alone has the password of each private key that the operator issues, by
    /// the key's file name; empty if the members share their keys.
    ///
    /// @param stage TLS stage of the members now or next
    public Map<String, String> keyOwners(TlsStage stage) {
        return TlsFiles.keyOwners(this, stage);
    }

    /// Returns the hash of the settings that take effect only after a restart.
    String restartHash() {
        PodDefaults pods = defaults.podDefaults();
        String key = pods.hashKey();
        return key == null || !pods.hasPrivateKeys()
                ? zooCfg().restartHash()
                : zooCfg().restartHash(key);
    }

    /// Returns whether the pod template cannot be rendered yet, because its hash would reveal a
    /// secret.
    public boolean lacksHashKey() {
        PodDefaults pods = defaults.podDefaults();
        return pods.hasPrivateKeys() && pods.hashKey() == null && zooCfg().hasSecretForRestart();
    }

    /// Returns a Secret of this ensemble with these entries.
    public Secret secret(String object, Map<String, String> entries) {
        return new SecretBuilder()
                .withMetadata(metadata(object))
                .withType("Opaque")
                .withData(ZnodeSecret.encoded(entries))
                .build();
    }

    /// Returns the ConfigMap with the CAs that clients must trust.
    ///
    /// @param bundle certificates in PEM
    public ConfigMap trustedCertificates(String bundle) {
        return new ConfigMapBuilder()
                .withMetadata(metadata(Labels.trusted(name)))
                .addToData("ca.crt", bundle)
                .build();
    }

    /// Returns the `zoo.cfg` of all members.
    public ZooCfg zooCfg() {
        Map<String, String> settings = new LinkedHashMap<>(spec.settings());
        settings.putAll(
                TlsFiles.settings(tls.stage(), spec, defaults.podDefaults().hasPrivateKeys()));
        settings.putAll(SuperUserFiles.settings(spec));
        settings.putAll(KerberosFiles.settings(spec));
        if (clients.monitoringCommands() && !settings.containsKey("zookeeper." + WHITELIST)) {
            // Solr's status page and most exporters need them.
            settings.putIfAbsent(WHITELIST, "srvr,ruok,mntr,conf");
        }
        List<ZooCfg.Server> servers = servers();
        if (defaults.podDefaults().templateVersion() == PodDefaults.FIRST_TEMPLATE) {
            servers.replaceAll(each -> each.withClientAddress("0.0.0.0:" + Labels.CLIENT_PORT));
        } else {
            settings.put("clientPort", Integer.toString(Labels.CLIENT_PORT));
        }
        ZooCfg.HostSettings place = ZooCfg.HostSettings.IN_POD;
        if (spec.storage().snapshots() != null) {
            place = place.withDataDir(VolumeKind.SNAPSHOTS.path());
            settings.put("dataLogDir", VolumeKind.LOG.path());
            // By default the server rejects an empty log directory next to a snapshot, because the
            // volume may just not be mounted. A pod never starts without its volumes, so here the
            // log is lost, and the member starts with an empty disk.
            settings.put("dataLogDir.trust.empty", "true");
        }
        return ZooCfg.of(
                place,
                settings,
                servers,
                // Without PVCs there is nothing to recover, so an empty ensemble forms again.
                bootstrappedAt() == null || MemberVolumes.isEphemeral(spec)
                        ? ZooCfg.Bootstrap.UNANIMOUS
                        : ZooCfg.Bootstrap.BOOTSTRAPPED,
                ensembleId());
    }

    /// Returns the `server.N` lines of the members that should exist now, observers last. They name
    /// no client port: clients that read the configuration would connect to it although they need
    /// the TLS port, or cannot reach the pods.
    public List<ZooCfg.Server> servers() {
        List<ZooCfg.Server> servers =
                new ArrayList<>(ZooCfg.voters(name, namespace, spec.firstMyid(), size()));
        servers.addAll(
                ZooCfg.observers(name, namespace, spec.observers().firstMyid(), observerCount()));
        return servers;
    }

    /// Returns metadata of an object that is owned by the `Ensemble`.
    public ObjectMeta metadata(String object) {
        return metadata(object, Map.of());
    }

    ObjectMeta metadata(String object, Map<String, String> annotations) {
        return ExtraMetadata.of(spec).addTo(ownMetadata(object, annotations));
    }

    private ObjectMeta ownMetadata(String object, Map<String, String> annotations) {
        return new ObjectMetaBuilder()
                .withName(object)
                .withNamespace(namespace)
                .withLabels(Labels.all(name))
                .withAnnotations(annotations.isEmpty() ? null : annotations)
                .withOwnerReferences(OwnerReferences.to(Ensemble.class, name, uid))
                .build();
    }

    /// Returns the annotations that record the ensemble's identity, bootstrap, size, TLS stage and
    /// pod defaults on its objects. The operator restores its state from them.
    Map<String, String> identityAnnotations() {
        Map<String, String> annotations = new LinkedHashMap<>();
        annotations.put(Labels.SIZE, Integer.toString(size()));
        annotations.put(Labels.ENSEMBLE_ID, ensembleId());
        annotations.put(Labels.TLS, tls.stage().text());
        if (tls.peersByDefault()) {
            annotations.put(Labels.PEER_TLS, "default");
        }
        if (clients.monitoringCommands()) {
            annotations.put(MONITORING_COMMANDS, "default");
        }
        annotations.put(Labels.POD_DEFAULTS, defaults.podDefaults().text());
        if (bootstrappedAt() != null) {
            annotations.put(Labels.BOOTSTRAPPED, bootstrappedAt());
        }
        if (data.recovery() != null) {
            annotations.put(Labels.RECOVERY, data.recovery());
        }
        return annotations;
    }
}
