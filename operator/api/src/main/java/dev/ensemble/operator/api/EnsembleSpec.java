package dev.ensemble.operator.api;

import com.fasterxml.jackson.annotation.JsonClassDescription;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;

import io.fabric8.crd.generator.annotation.PreserveUnknownFields;
import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Max;
import io.fabric8.generator.annotation.Min;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Required;
import io.fabric8.generator.annotation.Size;
import io.fabric8.generator.annotation.ValidationRule;
import io.fabric8.kubernetes.model.annotation.SpecReplicas;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/// Spec of an [Ensemble]. The API server applies the defaults of the annotations. The constructors
/// apply the same defaults, for specs that no API server has seen: files for `ensemble up`, and
/// callers that omit a part.
@JsonClassDescription("Desired state of the ensemble.")
@ValidationRule(value = CelRules.ONE_IMAGE, message = CelRules.ONE_IMAGE_MESSAGE)
@ValidationRule(value = CelRules.ODD_REPLICAS, message = CelRules.ODD_REPLICAS_MESSAGE)
@ValidationRule(value = CelRules.ONE_RESOURCES, message = CelRules.ONE_RESOURCES_MESSAGE)
@ValidationRule(value = CelRules.HIGHEST_MYID, message = CelRules.HIGHEST_MYID_MESSAGE)
@ValidationRule(value = CelRules.BOOTSTRAP_STAYS, message = CelRules.BOOTSTRAP_STAYS_MESSAGE)
@ValidationRule(
        value = CelRules.EPHEMERAL_STARTS_EMPTY,
        message = CelRules.EPHEMERAL_STARTS_EMPTY_MESSAGE)
@JsonIgnoreProperties(ignoreUnknown = true)
public record EnsembleSpec(
        @JsonPropertyDescription(
                        "Number of voters. Valid: 1, 3, 5, 7 or 9; even numbers need"
                            + " allowEvenReplicas. Default: 3. Can be changed at any time without a"
                            + " restart: voters are added and removed two at a time.")
                @SpecReplicas
                @Default("3")
                @Min(1)
                @Max(9)
                Integer replicas,
        @JsonPropertyDescription(
                        "Whether replicas may be even. An even number of voters tolerates no more"
                                + " failures than one voter less. Default: false.")
                @Default("false")
                Boolean allowEvenReplicas,
        @JsonPropertyDescription(
                        "Version of the server, used as the tag of its image. Default: the"
                                + " operator's own version; after an upgrade of the operator the"
                                + " members get it with their next restart. Cannot be combined with"
                                + " image.tag or image.digest. A change restarts the members one by"
                                + " one.")
                @Pattern("^[A-Za-z0-9_][A-Za-z0-9_.-]{0,127}$")
                @Nullable String version,
        @JsonPropertyDescription(
                        "Image of the server, if it is not the operator's default. A change"
                                + " restarts the members one by one.")
                @Nullable Image image,
        @JsonPropertyDescription(
                        "myid of the first member; the member with ordinal n has the myid firstMyid"
                                + " + n. Valid: 1 to 100, where the myid of the last voter must not"
                                + " exceed 100 either. Default: 1. Cannot be changed.")
                @Default("1")
                @Min(1)
                @Max(100)
                @ValidationRule(value = CelRules.MYID_STAYS, message = CelRules.MYID_STAYS_MESSAGE)
                Integer firstMyid,
        @JsonPropertyDescription(
                        "Observers: members that serve reads and forward writes to"
                                + " the leader, but do not vote or count toward the quorum."
                                + " Default: none.")
                @Default("{}")
                Observers observers,
        @JsonPropertyDescription(
                        "Settings of the server, with keys and values as in zoo.cfg."
                                + " Keys that the operator sets itself, such as ports,"
                                + " directories and server.N, are rejected. A change restarts"
                                + " the members one by one, unless it only concerns limits and"
                                + " other keys that the members reload while they run.")
                @Size(max = 128)
                @ValidationRule(
                        value = CelRules.CONFIG_KEYS,
                        message = CelRules.CONFIG_KEYS_MESSAGE)
                @ValidationRule(value = CelRules.RESERVED, message = CelRules.RESERVED_MESSAGE)
                @ValidationRule(
                        value = CelRules.CONFIG_VALUES,
                        message = CelRules.CONFIG_VALUES_MESSAGE)
                @ValidationRule(
                        value = CelRules.FORCE_HTTPS,
                        message = CelRules.FORCE_HTTPS_MESSAGE)
                @Nullable Map<String, String> config,
        @JsonPropertyDescription(
                        "JVM settings of the members. A change restarts the members"
                                + " one by one.")
                @Default("{}")
                Jvm jvm,
        @JsonPropertyDescription("Volumes of the members.") @Default("{}") Storage storage,
        @JsonPropertyDescription(
                        "Services for clients: NAME-client in the cluster, and NAME-external for"
                                + " clients outside it. A change restarts nothing.")
                @Default("{}")
                Listeners listeners,
        @JsonPropertyDescription(
                        "How members are restarted after a change. A change of these fields"
                                + " restarts nothing.")
                @Default("{}")
                Update update,
        @JsonPropertyDescription(
                        "Placement of members. A change of spread restarts them one by one.")
                @Default("{}")
                Availability availability,
        @JsonPropertyDescription(
                        "Changes to the members' pods: labels, annotations, and any fields of a"
                                + " pod's spec. A change restarts the members one by one.")
                @Nullable PodTemplate podTemplate,
        @JsonPropertyDescription(
                        "Restarts the members one by one when it changes. Valid: a"
                                + " time in UTC such as 2026-01-01T00:00:00Z; it does not have"
                                + " to be the current time.")
                @Pattern("^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}(\\.[0-9]+)?Z$")
                @Nullable String restartedAt,
        @JsonPropertyDescription(
                        "Whether reconciliation is paused. While true, the operator"
                                + " changes nothing and only updates the status. Default:"
                                + " false.")
                @Default("false")
                Boolean paused,
        @JsonPropertyDescription(
                        "Whether to stop all members. Volumes, membership and Services are kept;"
                                + " false starts the members again. Default: false.")
                @Default("false")
                Boolean hibernate,
        @JsonPropertyDescription(
                        "TLS for connections between members and for clients. A change restarts"
                                + " the members one by one, up to three times; clients and members"
                                + " stay connected meanwhile.")
                @Nullable Tls tls,
        @JsonPropertyDescription(
                        "Data that a new ensemble starts with: a backup, or the data of stopped or"
                            + " running ZooKeeper servers. Default: the ensemble starts empty. Can"
                            + " only be set when the Ensemble is created.")
                @Nullable Bootstrap bootstrap,
        @JsonPropertyDescription(
                        "Restricts who can connect to the members. A change restarts nothing.")
                @Default("{}")
                NetworkPolicy networkPolicy,
        @JsonPropertyDescription("Authentication settings.") @Nullable Auth auth,
        @JsonPropertyDescription(
                        "CPU and memory of each member's container: requests and limits as in a"
                            + " pod. Defaults: 1Gi of memory as request and limit, 250m of CPU as"
                            + " request, no CPU limit. A memory limit of 0 means no limit. Cannot"
                            + " be combined with podTemplate.spec.resources. A change restarts the"
                            + " members one by one.")
                @PreserveUnknownFields
                @Nullable Map<String, Object> resources,
        @JsonPropertyDescription(
                        "Settings for tenants, which get a znode through an"
                                + " EnsembleZnode. A change restarts nothing.")
                @Nullable Znodes znodes,
        @JsonPropertyDescription(
                        "Labels and annotations for every object that the operator creates: pods,"
                            + " PVCs, Services, Secrets, Jobs and the others. A change restarts the"
                            + " members one by one.")
                @JsonInclude(JsonInclude.Include.NON_NULL)
                @Nullable InheritedMetadata inheritedMetadata,
        @JsonPropertyDescription(
                        "Timing of the members' probes. A change restarts the members one by one.")
                @JsonInclude(JsonInclude.Include.NON_NULL)
                @Nullable Probes probes) {
    /// The constructor of release 0.1.0.
    @SuppressWarnings("NullAway")
    public EnsembleSpec(
            @Nullable Integer replicas,
            @Nullable Boolean allowEvenReplicas,
            @Nullable String version,
            @Nullable Image image,
            @Nullable Integer firstMyid,
            @Nullable Observers observers,
            @Nullable Map<String, String> config,
            @Nullable Jvm jvm,
            @Nullable Storage storage,
            @Nullable Listeners listeners,
            @Nullable Update update,
            @Nullable Availability availability,
            @Nullable PodTemplate podTemplate,
            @Nullable String restartedAt,
            @Nullable Boolean paused,
            @Nullable Boolean hibernate,
            @Nullable Tls tls,
            @Nullable Bootstrap bootstrap,
            @Nullable NetworkPolicy networkPolicy,
            @Nullable Auth auth,
            @Nullable Map<String, Object> resources,
            @Nullable Znodes znodes) {
        this(
                replicas,
                allowEvenReplicas,
                version,
                image,
                firstMyid,
                observers,
                config,
                jvm,
                storage,
                listeners,
                update,
                availability,
                podTemplate,
                restartedAt,
                paused,
                hibernate,
                tls,
                bootstrap,
                networkPolicy,
                auth,
                resources,
                znodes,
                null,
                null);
    }

    @SuppressWarnings("NullAway") // Jackson passes null for omitted fields.
    public EnsembleSpec {
        replicas = replicas == null ? Integer.valueOf(3) : replicas;
        firstMyid = firstMyid == null ? Integer.valueOf(1) : firstMyid;
        observers = observers == null ? new Observers(null, null) : observers;
        jvm = jvm == null ? new Jvm(null, null) : jvm;
        storage = storage == null ? new Storage(null, null, null, null) : storage;
        listeners = listeners == null ? new Listeners(null, null, null) : listeners;
        update = update == null ? new Update(null, null, null, null, null) : update;
        availability = availability == null ? new Availability(null) : availability;
        paused = paused == null ? Boolean.FALSE : paused;
        hibernate = hibernate == null ? Boolean.FALSE : hibernate;
        networkPolicy = networkPolicy == null ? new NetworkPolicy(null, null) : networkPolicy;
        allowEvenReplicas = allowEvenReplicas == null ? Boolean.FALSE : allowEvenReplicas;
    }

    /// Creates a spec with the fields up to `auth`. Prefer `EnsembleSpecBuilder`.
    public EnsembleSpec(
            @Nullable Integer replicas,
            @Nullable Boolean allowEvenReplicas,
            @Nullable String version,
            @Nullable Image image,
            @Nullable Integer firstMyid,
            @Nullable Observers observers,
            @Nullable Map<String, String> config,
            @Nullable Jvm jvm,
            @Nullable Storage storage,
            @Nullable Listeners listeners,
            @Nullable Update update,
            @Nullable Availability availability,
            @Nullable PodTemplate podTemplate,
            @Nullable String restartedAt,
            @Nullable Boolean paused,
            @Nullable Boolean hibernate,
            @Nullable Tls tls,
            @Nullable Bootstrap bootstrap,
            @Nullable NetworkPolicy networkPolicy,
            @Nullable Auth auth) {
        this(
                replicas,
                allowEvenReplicas,
                version,
                image,
                firstMyid,
                observers,
                config,
                jvm,
                storage,
                listeners,
                update,
                availability,
                podTemplate,
                restartedAt,
                paused,
                hibernate,
                tls,
                bootstrap,
                networkPolicy,
                auth,
                null,
                null);
    }

    private static final String COMMON_NAME = "^[A-Za-z0-9*]([A-Za-z0-9 ._-]*[A-Za-z0-9])?$";

    /// Returns a spec in which every field has its default.
    @SuppressWarnings("NullAway")
    public static EnsembleSpec defaults() {
        return new EnsembleSpecBuilder().build();
    }

    /// Returns a copy with a different number of voters.
    public EnsembleSpec withReplicas(int number) {
        return EnsembleSpecBuilder.builder(this).withReplicas(number).build();
    }

    /// Returns a copy with `hibernate` set.
    public EnsembleSpec asleep() {
        return EnsembleSpecBuilder.builder(this).withHibernate(true).build();
    }

    @JsonClassDescription("Settings for tenants, which get a znode through an EnsembleZnode.")
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record Znodes(
            @JsonPropertyDescription(
                            "Namespaces whose EnsembleZnodes may use this ensemble, besides its own"
                                    + " namespace. Default: no others.")
                    @Nullable NamespaceSelector namespaceSelector,
            @JsonPropertyDescription(
                            "Limits for each EnsembleZnode that does not set them. Default:"
                                    + " maxQuota.")
                    @JsonInclude(JsonInclude.Include.NON_NULL)
                    EnsembleZnodeSpec.@Nullable Quota defaultQuota,
            @JsonPropertyDescription(
                            "Highest limits of each EnsembleZnode; larger ones are capped. Default:"
                                    + " none.")
                    @JsonInclude(JsonInclude.Include.NON_NULL)
                    EnsembleZnodeSpec.@Nullable Quota maxQuota,
            @JsonPropertyDescription(
                            "Paths that other namespaces may use besides /NAMESPACE. Default:"
                                    + " none.")
                    @JsonInclude(JsonInclude.Include.NON_NULL)
                    @Size(max = 256)
                    @Nullable List<ExtraPath> extraPaths,
            @JsonPropertyDescription(
                            "spec.limits of each EnsembleZnode that does not set them. Default:"
                                    + " maxLimits.")
                    @JsonInclude(JsonInclude.Include.NON_NULL)
                    EnsembleZnodeSpec.@Nullable Limits defaultLimits,
            @JsonPropertyDescription(
                            "Highest spec.limits of each EnsembleZnode; larger ones are capped."
                                    + " Default: none.")
                    @JsonInclude(JsonInclude.Include.NON_NULL)
                    EnsembleZnodeSpec.@Nullable Limits maxLimits,
            @JsonPropertyDescription(
                            "Number of tenants that each other namespace may create. Retained data"
                                    + " of a deleted EnsembleZnode counts. Default: no limit.")
                    @JsonInclude(JsonInclude.Include.NON_NULL)
                    @Min(1)
                    @Nullable Integer maxPerNamespace,
            @JsonPropertyDescription(
                            "Patterns for the spec.identities of other namespaces. In a name,"
                                    + " $(NAMESPACE) stands for the namespace and one * for any"
                                    + " text. Default: none, so they can use passwords only.")
                    @JsonInclude(JsonInclude.Include.NON_NULL)
                    @Size(max = 64)
                    @Nullable List<EnsembleZnodeSpec.Identity> allowedIdentities,
            @JsonPropertyDescription(
                            "Tenants that lose all access and keep their data, also if their"
                                    + " EnsembleZnode was deleted. Default: none.")
                    @JsonInclude(JsonInclude.Include.NON_NULL)
                    @Size(max = 256)
                    @Nullable List<RevokedTenant> revoked) {
        /// Creates the settings for quotas and paths only.
        @SuppressWarnings("NullAway")
        public Znodes(
                @Nullable NamespaceSelector namespaceSelector,
                EnsembleZnodeSpec.@Nullable Quota defaultQuota,
                EnsembleZnodeSpec.@Nullable Quota maxQuota,
                @Nullable List<ExtraPath> extraPaths) {
            this(
                    namespaceSelector,
                    defaultQuota,
                    maxQuota,
                    extraPaths,
                    null,
                    null,
                    null,
                    null,
                    null);
        }

        /// The constructor of release 0.1.0.
        @SuppressWarnings("NullAway")
        public Znodes(@Nullable NamespaceSelector namespaceSelector) {
            this(namespaceSelector, null, null, null);
        }
    }

    @JsonInclude(JsonInclude.Include.NON_NULL)
    @JsonClassDescription("One tenant, or all tenants of a namespace.")
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record RevokedTenant(
            @JsonPropertyDescription("Namespace of the EnsembleZnode.")
                    @Required
                    @Size(min = 1, max = 63)
                    String namespace,
            @JsonPropertyDescription("Name of the EnsembleZnode. Default: all of the namespace.")
                    @Size(min = 1, max = 253)
                    @Nullable String name) {}

    @JsonClassDescription("A path that the EnsembleZnodes of one namespace may use.")
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record ExtraPath(
            @JsonPropertyDescription("Namespace of the EnsembleZnodes.")
                    @Required
                    @Size(min = 1, max = 63)
                    String namespace,
            @JsonPropertyDescription("Path such as /solr. Includes all paths below it.")
                    @Required
                    @Size(max = 200)
                    @Pattern("^(/[A-Za-z0-9_][A-Za-z0-9._:@-]*)+$")
                    String path) {}

    @JsonClassDescription("Observers: members that do not vote.")
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record Observers(
            // The leader sends each write to each observer itself, so an observer costs it as much
            // as a voter.
            @JsonPropertyDescription(
                            "Number of observers. Valid: 0 to 16; the leader sends every write to"
                                + " each of them. Default: 0. Can be changed at any time without a"
                                + " restart.")
                    @Default("0")
                    @Min(0)
                    @Max(SpecRules.MAX_OBSERVERS)
                    Integer replicas,
            @JsonPropertyDescription(
                            "myid of the first observer; the observer with ordinal n has the myid"
                                    + " firstMyid + n. Valid: 101 to 239. Default: 101. Cannot be"
                                    + " changed.")
                    @Default("101")
                    @Min(SpecRules.MIN_OBSERVER_MYID)
                    @Max(SpecRules.MAX_FIRST_OBSERVER_MYID)
                    @ValidationRule(
                            value = CelRules.OBSERVER_MYID_STAYS,
                            message = CelRules.OBSERVER_MYID_STAYS_MESSAGE)
                    Integer firstMyid) {
        @SuppressWarnings("NullAway")
        public Observers {
            replicas = replicas == null ? Integer.valueOf(0) : replicas;
            firstMyid = firstMyid == null ? Integer.valueOf(101) : firstMyid;
        }
    }

    /// Returns the resources of the server's container, from either of the two places in the spec;
    /// null if neither is set.
    public @Nullable Map<String, Object> containerResources() {
        return resources != null || podTemplate == null || podTemplate.spec() == null
                ? resources
                : podTemplate.spec().resources();
    }

    /// Returns the settings for `zoo.cfg`; empty if there are none.
    public Map<String, String> settings() {
        return config == null ? Map.of() : config;
    }

    @JsonClassDescription("Restricts who can connect to the members.")
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record NetworkPolicy(
            @JsonPropertyDescription(
                            "Whether a NetworkPolicy restricts connections. It admits"
                                    + " other members, the operator, backup Jobs, the clients in"
                                    + " clientsFrom, and any source to the metrics port. Default:"
                                    + " true.")
                    @Default("true")
                    Boolean enabled,
            @JsonPropertyDescription(
                            "Where clients may connect from: a list as in the field \"from\" of a"
                                    + " NetworkPolicy. Default: anywhere.")
                    @Size(max = 64)
                    @Nullable List<Map<String, Object>> clientsFrom) {
        @SuppressWarnings("NullAway")
        public NetworkPolicy {
            enabled = enabled == null ? Boolean.TRUE : enabled;
        }
    }

    /// Returns the name of the superuser's Secret; null if the spec names none.
    public @Nullable String superUserSecret() {
        return auth == null || auth.superUser() == null ? null : auth.superUser().secretName();
    }

    @JsonClassDescription("Authentication settings.")
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record Auth(
            @JsonPropertyDescription("The superuser, who bypasses all ACLs. Default: none.")
                    @Nullable SuperUser superUser,
            @JsonPropertyDescription(
                            "Lets clients authenticate by Kerberos. Default: off. The rules for"
                                + " identities, such as kerberos.removeHostFromPrincipal, belong in"
                                + " config. A change restarts the members one by one.")
                    @JsonInclude(JsonInclude.Include.NON_NULL)
                    @Nullable Kerberos kerberos) {
        /// Creates the settings without Kerberos.
        public Auth(@Nullable SuperUser superUser) {
            this(superUser, null);
        }
    }

    @JsonClassDescription("The superuser, who bypasses all ACLs.")
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record SuperUser(
            @JsonPropertyDescription(
                            "Secret in the same namespace with one or both of these keys. password:"
                                + " the password of the user super. digest: lines of the form"
                                + " user:hash, as in ZooKeeper's superDigest. The members reload"
                                + " changed content without a restart; another Secret restarts them"
                                + " one by one.")
                    @Required
                    @Pattern("^[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?$")
                    String secretName) {}

    @JsonClassDescription("TLS for connections between members and for clients.")
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record Tls(
            @JsonPropertyDescription(
                            "TLS between members. Default for new ensembles: required,"
                                    + " with certificates that the operator issues and renews. An"
                                    + " ensemble that uses plaintext switches to that with an empty"
                                    + " object.")
                    @Nullable PeerTls peer,
            @JsonPropertyDescription(
                            "TLS for clients, on port 2281. Default: plaintext only, on port 2181."
                                    + " An empty object is enough to turn it on: the operator then"
                                    + " issues and renews the certificate.")
                    @Nullable ClientTls client,
            @JsonPropertyDescription(
                            "Certificate authority (CA) that the operator manages for"
                                    + " this ensemble. It is used wherever neither secretName nor"
                                    + " issuerRef is set.")
                    @Nullable Authority authority) {
        public Tls {
            client = client == null || client.mode() == ClientMode.Disabled ? null : client;
        }
    }

    @JsonClassDescription(
            "Certificate authority (CA) that the operator manages for" + " this ensemble.")
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record Authority(
            @JsonPropertyDescription(
                            "Changing this value rotates the CA and all certificates that"
                                    + " it has signed, without a restart. Valid: a time in UTC such"
                                    + " as 2026-01-01T00:00:00Z; it does not have to be the current"
                                    + " time.")
                    @Pattern("^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}(\\.[0-9]+)?Z$")
                    @Nullable String rotatedAt,
            @JsonPropertyDescription(
                            "Time between the publication of a new CA in the ConfigMap"
                                    + " NAME-ca and its first signature, so that clients can learn"
                                    + " to trust it. Only used if the operator issues the"
                                    + " certificate for clients. Valid: a duration such as 90s, 10m"
                                    + " or 1h30m. Default: 24h.")
                    @Default("24h")
                    @Pattern("^(0s|" + SpecRules.TIME_SPAN + ")$")
                    String overlap) {
        @SuppressWarnings("NullAway")
        public Authority {
            overlap = overlap == null ? "24h" : overlap;
        }

        /// Returns `overlap` in seconds.
        public long overlapSeconds() {
            return seconds(overlap);
        }
    }

    @JsonClassDescription(
            "Data that a new ensemble starts with. Exactly one of fromBackup, fromVolume,"
                    + " fromZooKeeper and fromMigration must be set. It is not used if PVCs of"
                    + " this name already hold data.")
    @ValidationRule(value = CelRules.ONE_BEGINNING, message = CelRules.ONE_BEGINNING_MESSAGE)
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record Bootstrap(
            @JsonPropertyDescription(
                            "The backup. Its data becomes the initial data of the ensemble;"
                                    + " sessions and ephemeral znodes are not restored.")
                    @Nullable FromBackup fromBackup,
            @JsonPropertyDescription(
                            "Stopped ZooKeeper servers, 3.4 to 3.9. Their data becomes"
                                    + " the initial data of the ensemble and is not modified.")
                    @Nullable FromZooKeeper fromZooKeeper,
            @JsonPropertyDescription(
                            "Whether the ensemble gets its data from a running ZooKeeper"
                                    + " through an EnsembleMigration. No member runs until one"
                                    + " refers to this Ensemble. Default: false.")
                    @Nullable Boolean fromMigration,
            @JsonPropertyDescription(
                            "A copy of the volumes of one member of another ensemble, such as a"
                                    + " PVC made from a VolumeSnapshot. The new ensemble gets its"
                                    + " data, without sessions and ephemeral znodes.")
                    @Nullable FromVolume fromVolume) {

        /// Starts the ensemble from a backup or from ZooKeeper.
        public Bootstrap(
                @Nullable FromBackup fromBackup,
                @Nullable FromZooKeeper fromZooKeeper,
                @Nullable Boolean fromMigration) {
            this(fromBackup, fromZooKeeper, fromMigration, null);
        }

        /// Starts the ensemble from a backup.
        public Bootstrap(FromBackup fromBackup) {
            this(fromBackup, null, null);
        }

        /// Returns whether the data comes from an [EnsembleMigration].
        public boolean awaitsMigration() {
            return Boolean.TRUE.equals(fromMigration);
        }
    }

    @JsonClassDescription(
            "PVCs with a copy of one member's volumes, in the same namespace. They are only read.")
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record FromVolume(
            @JsonPropertyDescription("Name of the PVC with the copy of the member's PVC data-POD.")
                    @Required
                    @Size(min = 1, max = 253)
                    @Pattern("^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$")
                    String claim,
            @JsonPropertyDescription(
                            "Name of the PVC with the copy of its PVC snapshots-POD, if it has"
                                    + " one.")
                    @Size(min = 1, max = 253)
                    @Pattern("^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$")
                    @Nullable String snapshotsClaim) {}

    @JsonClassDescription(
            "Data of stopped ZooKeeper servers, in PVCs or in an S3"
                    + " bucket. Either claims, or s3 and folders must be set.")
    @ValidationRule(value = CelRules.ONE_PLACE, message = CelRules.ONE_PLACE_MESSAGE)
    @ValidationRule(value = CelRules.MAJORITY, message = CelRules.MAJORITY_MESSAGE)
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record FromZooKeeper(
            @JsonPropertyDescription(
                            "Number of voting servers that the ZooKeeper ensemble had. The data of"
                                    + " a majority of them is required. Valid: 1 to 15.")
                    @Required
                    @Min(1)
                    @Max(15)
                    Integer servers,
            @JsonPropertyDescription(
                            "The data of each server. The newest is imported, which is"
                                    + " that of the server ZooKeeper would elect as leader.")
                    @Size(min = 1, max = 15)
                    @ValidationRule(
                            value = CelRules.ALL_DIFFERENT,
                            message = CelRules.DIFFERENT_CLAIMS_MESSAGE)
                    @Nullable List<ZooKeeperClaim> claims,
            @JsonPropertyDescription(
                            "S3 bucket with copies of the servers' directories. Its"
                                    + " credentials need only to list the bucket and to read its"
                                    + " objects.")
                    @Nullable S3Bucket s3,
            @JsonPropertyDescription(
                            "The data of each server in the bucket. The newest is imported.")
                    @Size(min = 1, max = 15)
                    @ValidationRule(
                            value = CelRules.ALL_DIFFERENT,
                            message = CelRules.DIFFERENT_FOLDERS_MESSAGE)
                    @Nullable List<ZooKeeperFolder> folders,
            @JsonPropertyDescription(
                            "Keep or End. Keep: clients keep their sessions and ephemeral znodes,"
                                    + " as after a restart of all servers. End: the sessions"
                                    + " expire. Default: Keep.")
                    @Default("Keep")
                    Sessions sessions,
            @JsonPropertyDescription(
                            "Whether to import as much as possible if files or ACLs are"
                                    + " missing. The log of the Job NAME-import lists each loss."
                                    + " Default: false.")
                    @Default("false")
                    Boolean acceptMissing) {
        @SuppressWarnings("NullAway")
        public FromZooKeeper {
            servers = servers == null ? 0 : servers; // SpecRules reports it.
            sessions = sessions == null ? Sessions.Keep : sessions;
            acceptMissing = acceptMissing == null ? Boolean.FALSE : acceptMissing;
        }

        /// Returns the number of servers whose data is given.
        public int given() {
            return (claims == null ? 0 : claims.size()) + (folders == null ? 0 : folders.size());
        }
    }

    /// Whether ZooKeeper's clients keep their sessions.
    public enum Sessions {
        Keep,
        End
    }

    @JsonClassDescription("PVCs of one ZooKeeper server.")
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record ZooKeeperClaim(
            @JsonPropertyDescription(
                            "Name of the PersistentVolumeClaim that contains the server's dataDir,"
                                    + " in the same namespace.")
                    @Required
                    @Size(min = 1, max = 253)
                    @Pattern("^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$")
                    String name,
            @JsonPropertyDescription(
                            "Path of the dataDir in the volume: the directory that"
                                    + " contains version-2. For volumes of Bitnami's chart: data."
                                    + " Default: the root of the volume.")
                    @Size(max = 512)
                    @Pattern(FOLDER)
                    @Nullable String path,
            @JsonPropertyDescription(
                            "Name of the PersistentVolumeClaim that contains the server's"
                                    + " dataLogDir. Default: the same PVC.")
                    @Size(min = 1, max = 253)
                    @Pattern("^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$")
                    @Nullable String logClaim,
            @JsonPropertyDescription(
                            "Path of the dataLogDir in its volume. Default: the dataDir,"
                                    + " or the root of logClaim.")
                    @Size(max = 512)
                    @Pattern(FOLDER)
                    @Nullable String logPath) {
        static final String FOLDER = "^[A-Za-z0-9_][A-Za-z0-9._-]*(/[A-Za-z0-9_][A-Za-z0-9._-]*)*$";
    }

    @JsonClassDescription("Directory of one ZooKeeper server in a bucket.")
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record ZooKeeperFolder(
            @JsonPropertyDescription(
                            "Directory with a copy of the server's dataDir, below"
                                    + " s3.prefix: the one that contains version-2.")
                    @Required
                    @Size(min = 1, max = 512)
                    @Pattern(ZooKeeperClaim.FOLDER)
                    String path,
            @JsonPropertyDescription(
                            "Directory with a copy of the server's dataLogDir. Default:"
                                    + " the same directory.")
                    @Size(max = 512)
                    @Pattern(ZooKeeperClaim.FOLDER)
                    @Nullable String logPath) {}

    @JsonClassDescription(
            "A backup in a PVC or in an S3 bucket. Exactly one of claim" + " and s3 must be set.")
    @ValidationRule(value = CelRules.ONE_BACKUP, message = CelRules.ONE_BACKUP_MESSAGE)
    @ValidationRule(
            value = CelRules.BACKUP_WITHOUT_PREFIX,
            message = CelRules.BACKUP_WITHOUT_PREFIX_MESSAGE)
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record FromBackup(
            @JsonPropertyDescription(
                            "Name of the PersistentVolumeClaim that contains the backup, in the"
                                    + " same namespace.")
                    @Size(min = 1, max = 253)
                    @Pattern("^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$")
                    @Nullable String claim,
            @JsonPropertyDescription(
                            "S3 bucket that contains the backup. prefix must not be set, because"
                                    + " file is the whole key.")
                    @Nullable S3Bucket s3,
            @JsonPropertyDescription(
                            "Path of the backup in the volume, or its key in the bucket, as in"
                                    + " status.file of the EnsembleBackup.")
                    @Required
                    @Size(min = 1, max = 512)
                    @Pattern("^[A-Za-z0-9_][A-Za-z0-9._-]*(/[A-Za-z0-9_][A-Za-z0-9._-]*)*$")
                    String file) {
        /// Returns the location of the backup in human-readable form.
        public String text() {
            return s3 == null ? file + " of claim " + claim : file + " of bucket " + s3.bucket();
        }
    }

    @JsonClassDescription("Issuer of cert-manager. Its Secrets must contain ca.crt.")
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record IssuerRef(
            @JsonPropertyDescription("Name of the issuer.")
                    @Required
                    @Size(min = 1, max = 253)
                    @Pattern("^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$")
                    String name,
            @JsonPropertyDescription(
                            "Kind of the issuer: Issuer (in the same namespace), ClusterIssuer, or"
                                    + " a kind of another group. Default: Issuer.")
                    @Default("Issuer")
                    @Size(max = 63)
                    @Pattern("^[A-Za-z]+$")
                    String kind,
            @JsonPropertyDescription("API group of the issuer. Default: cert-manager.io.")
                    @Default("cert-manager.io")
                    @Size(max = 253)
                    @Pattern("^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$")
                    String group) {
        @SuppressWarnings("NullAway")
        public IssuerRef {
            kind = kind == null ? "Issuer" : kind;
            group = group == null ? "cert-manager.io" : group;
        }
    }

    @JsonClassDescription("TLS between members.")
    @ValidationRule(value = CelRules.ONE_SOURCE, message = CelRules.ONE_PEER_SOURCE_MESSAGE)
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record PeerTls(
            @JsonPropertyDescription(
                            "Secret in the same namespace with tls.crt, tls.key (PKCS #8) and"
                                + " ca.crt. The certificate must be valid for the members' host"
                                + " names, such as *.NAME-peers.NAMESPACE.svc. The members reload"
                                + " changed content without a restart. Default: the operator issues"
                                + " and renews a certificate for each member.")
                    @Pattern("^[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?$")
                    @Nullable String secretName,
            @JsonPropertyDescription(
                            "Which connections between members use TLS. Required: members use and"
                                + " accept only TLS. Prefer: members use TLS and also accept"
                                + " plaintext. Accept: members use plaintext and also accept TLS."
                                + " Disabled: only plaintext. Default: Required. After a change the"
                                + " operator moves from mode to mode; each move restarts the"
                                + " members one by one.")
                    @Default("Required")
                    PeerMode mode,
            @JsonPropertyDescription(
                            "Issuer of cert-manager that issues and renews the members'"
                                    + " certificate. Cannot be combined with secretName.")
                    @Nullable IssuerRef issuerRef,
            @JsonPropertyDescription(
                            "Common name (CN) of the members' certificates. Ignored with"
                                    + " secretName. Default with issuerRef: the certificate's DNS"
                                    + " name.")
                    @JsonInclude(JsonInclude.Include.NON_NULL)
                    @Size(min = 1, max = 64)
                    @Pattern(COMMON_NAME)
                    @Nullable String commonName) {
        /// The constructor of release 0.1.0.
        @SuppressWarnings("NullAway")
        public PeerTls(
                @Nullable String secretName,
                @Nullable PeerMode mode,
                @Nullable IssuerRef issuerRef) {
            this(secretName, mode, issuerRef, null);
        }

        @SuppressWarnings("NullAway")
        public PeerTls {
            mode = mode == null ? PeerMode.Required : mode;
        }
    }

    /// TLS between members, from least to most secure.
    public enum PeerMode {
        Disabled,
        Accept,
        Prefer,
        Required
    }

    @JsonClassDescription("TLS for clients.")
    @ValidationRule(value = CelRules.ONE_SOURCE, message = CelRules.ONE_CLIENT_SOURCE_MESSAGE)
    @ValidationRule(
            value = CelRules.CLIENT_AUTHORITIES,
            message = CelRules.CLIENT_AUTHORITIES_MESSAGE)
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record ClientTls(
            @JsonPropertyDescription(
                            "Secret in the same namespace with tls.crt and tls.key (PKCS"
                                    + " #8), and with ca.crt if clients present certificates. The"
                                    + " members reload changed content without a restart. Default:"
                                    + " the operator issues and renews the certificate; clients"
                                    + " find the CA to trust in the ConfigMap NAME-ca.")
                    @Pattern("^[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?$")
                    @Nullable String secretName,
            @JsonPropertyDescription(
                            "Secret in the same namespace whose ca.crt contains the CAs"
                                    + " of the clients' certificates. Default: ca.crt of the Secret"
                                    + " with the server's certificate.")
                    @Pattern("^[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?$")
                    @Nullable String trustSecretName,
            @JsonPropertyDescription(
                            "Whether clients may still use plaintext. Permissive: clients can use"
                                + " plaintext on port 2181 and TLS on port 2281. Required: only TLS"
                                + " on port 2281. Disabled: only plaintext, as without"
                                + " spec.tls.client. Default: Permissive. After a change to"
                                + " Required the plaintext port stays open until every member has"
                                + " the TLS port.")
                    @Default("Permissive")
                    ClientMode mode,
            @JsonPropertyDescription(
                            "Whether clients present a certificate. None: they are not asked. Want:"
                                + " they may, and it must be valid. Need: they must. Default: None."
                                + " Want and Need require a Secret with the clients' CAs:"
                                + " trustSecretName, secretName or issuerRef.")
                    @Default("None")
                    ClientCertificate clientAuth,
            @JsonPropertyDescription(
                            "Issuer of cert-manager that issues and renews the certificate. Cannot"
                                    + " be combined with secretName.")
                    @Nullable IssuerRef issuerRef,
            @JsonPropertyDescription(
                            "Additional DNS names in the certificate, such as zk.example.com or"
                                + " *.zk.example.com. Ignored with secretName. A change restarts"
                                + " nothing.")
                    @JsonInclude(JsonInclude.Include.NON_NULL)
                    @Size(max = 64)
                    @Nullable List<String> dnsNames,
            @JsonPropertyDescription(
                            "Additional IP addresses in the certificate. Ignored with secretName.")
                    @JsonInclude(JsonInclude.Include.NON_NULL)
                    @Size(max = 64)
                    @Nullable List<String> ipAddresses,
            @JsonPropertyDescription(
                            "Common name (CN) of the certificate. Ignored with secretName. Default"
                                    + " with issuerRef: NAME-client.NAMESPACE.svc.")
                    @JsonInclude(JsonInclude.Include.NON_NULL)
                    @Size(min = 1, max = 64)
                    @Pattern(COMMON_NAME)
                    @Nullable String commonName,
            @JsonPropertyDescription(
                            "Whether the certificate includes the addresses of the load balancers"
                                    + " of spec.listeners.external. Default: true.")
                    @JsonInclude(JsonInclude.Include.NON_NULL)
                    @Nullable Boolean includeLoadBalancer) {
        /// The constructor of release 0.1.0.
        @SuppressWarnings("NullAway")
        public ClientTls(
                @Nullable String secretName,
                @Nullable String trustSecretName,
                @Nullable ClientMode mode,
                @Nullable ClientCertificate clientAuth,
                @Nullable IssuerRef issuerRef) {
            this(secretName, trustSecretName, mode, clientAuth, issuerRef, null, null, null, null);
        }

        @SuppressWarnings("NullAway")
        public ClientTls {
            mode = mode == null ? ClientMode.Permissive : mode;
            clientAuth = clientAuth == null ? ClientCertificate.None : clientAuth;
        }
    }

    /// TLS for clients, from least to most secure.
    public enum ClientMode {
        Disabled,
        Permissive,
        Required
    }

    /// Whether client certificates are not requested, optional or required.
    public enum ClientCertificate {
        None,
        Want,
        Need
    }

    @JsonClassDescription("Image of the server.")
    @ValidationRule(value = CelRules.REPOSITORY, message = CelRules.REPOSITORY_MESSAGE)
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record Image(
            @JsonPropertyDescription(
                            "Registry and name of the image, without a tag. Default: the operator's"
                                    + " default image.")
                    @Size(max = 255)
                    @Pattern("^[a-z0-9]([a-zA-Z0-9._:/-]*[a-zA-Z0-9])?$")
                    @Nullable String repository,
            @JsonPropertyDescription("Tag of the image. Default: spec.version.")
                    @Pattern("^[A-Za-z0-9_][A-Za-z0-9_.-]{0,127}$")
                    @Nullable String tag,
            @JsonPropertyDescription(
                            "Digest of the image, such as sha256:... with 64 hexadecimal digits."
                                    + " Takes precedence over the tag.")
                    @Pattern("^sha256:[0-9a-f]{64}$")
                    @Nullable String digest,
            @JsonPropertyDescription(
                            "When nodes pull the image: Always, IfNotPresent or Never. Default: the"
                                    + " operator's setting, normally IfNotPresent.")
                    @Nullable PullPolicy pullPolicy,
            @JsonPropertyDescription(
                            "Names of the Secrets with credentials for the registry, in the same"
                                    + " namespace.")
                    @Size(max = 16)
                    @Nullable List<String> pullSecrets) {}

    /// When kubelet pulls an image. The names are those of Kubernetes.
    public enum PullPolicy {
        Always,
        IfNotPresent,
        Never
    }

    @JsonClassDescription("JVM settings of the members.")
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record Jvm(
            @JsonPropertyDescription(
                            "Heap size in percent of the container's memory limit, or of the memory"
                                    + " request if there is no limit. Valid: 10 to 90. Default: 60,"
                                    + " which gives the heap 80 percent of the memory above 1Gi.")
                    @Default("60")
                    @Min(10)
                    @Max(90)
                    Integer maxRAMPercentage,
            @JsonPropertyDescription(
                            "Additional command-line options, such as -Xlog:gc. Each must"
                                    + " start with - and contain no white space, quotes or @.")
                    @Size(max = 32)
                    @ValidationRule(
                            value = CelRules.JVM_OPTIONS,
                            message = CelRules.JVM_OPTIONS_MESSAGE)
                    @Nullable List<String> options) {
        @SuppressWarnings("NullAway")
        public Jvm {
            maxRAMPercentage = maxRAMPercentage == null ? Integer.valueOf(60) : maxRAMPercentage;
        }
    }

    @JsonClassDescription("Volumes of the members.")
    @ValidationRule(value = CelRules.LAYOUT_STAYS, message = CelRules.LAYOUT_STAYS_MESSAGE)
    @ValidationRule(value = CelRules.CLASS_STAYS, message = CelRules.CLASS_STAYS_MESSAGE)
    @ValidationRule(value = CelRules.SIZE_GROWS, message = CelRules.SIZE_GROWS_MESSAGE)
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record Storage(
            @JsonPropertyDescription(
                            "Persistent: a PVC for each volume. Ephemeral, for tests only: emptyDir"
                                + " volumes, whose data is lost with the pod. Default: Persistent."
                                + " Cannot be changed.")
                    @Default("Persistent")
                    @ValidationRule(
                            value = CelRules.TYPE_STAYS,
                            message = CelRules.TYPE_STAYS_MESSAGE)
                    StorageType type,
            @JsonPropertyDescription(
                            "Volume of each member for its transaction log, and for its snapshots"
                                    + " unless they have a volume of their own.")
                    @Default("{}")
                    Volume log,
            @JsonPropertyDescription(
                            "Separate volume of each member for snapshots, so that writing them"
                                + " does not slow down the transaction log. Default: snapshots are"
                                + " on the same volume as the log. Can only be added when the"
                                + " Ensemble is created, and cannot be removed.")
                    @Nullable Volume snapshots,
            @JsonPropertyDescription("Whether volumes are deleted when they are no longer used.")
                    @Default("{}")
                    Retention retention,
            @JsonPropertyDescription(
                            "Whether size may decrease and storageClassName may change. The"
                                + " operator then deletes each PVC that is larger or has another"
                                + " class, one member at a time, and the member copies the data"
                                + " from the leader. Needs at least 3 voters. Default: false.")
                    @JsonInclude(JsonInclude.Include.NON_NULL)
                    @Nullable Boolean allowReplacement) {
        /// The constructor of release 0.1.0.
        @SuppressWarnings("NullAway")
        public Storage(
                @Nullable StorageType type,
                @Nullable Volume log,
                @Nullable Volume snapshots,
                @Nullable Retention retention) {
            this(type, log, snapshots, retention, null);
        }

        @SuppressWarnings("NullAway")
        public Storage {
            type = type == null ? StorageType.Persistent : type;
            log = log == null ? new Volume(null, null) : log;
            retention = retention == null ? new Retention(null, null) : retention;
        }

        /// Returns the spec of each volume of a member.
        public Map<VolumeKind, Volume> volumes() {
            Map<VolumeKind, Volume> volumes = new EnumMap<>(VolumeKind.class);
            volumes.put(VolumeKind.LOG, log);
            if (snapshots != null) {
                volumes.put(VolumeKind.SNAPSHOTS, snapshots);
            }
            return volumes;
        }

        /// Returns the size of each volume of a member, such as `8Gi`.
        public Map<VolumeKind, String> sizes() {
            Map<VolumeKind, String> sizes = new EnumMap<>(VolumeKind.class);
            volumes().forEach((kind, volume) -> sizes.put(kind, volume.size()));
            return sizes;
        }
    }

    @JsonClassDescription("Services for clients.")
    @ValidationRule(value = CelRules.IP_FAMILIES, message = CelRules.IP_FAMILIES_MESSAGE)
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record Listeners(
            @JsonPropertyDescription(
                            "The Service NAME-external for clients outside the cluster."
                                    + " Default: none.")
                    @Default("{}")
                    External external,
            @JsonPropertyDescription(
                            "ipFamilyPolicy of both Services: SingleStack, PreferDualStack or"
                                + " RequireDualStack. Default: that of Kubernetes, SingleStack for"
                                + " a new Service. A Service keeps what it has if the field is"
                                + " removed.")
                    @Nullable IpFamilyPolicy ipFamilyPolicy,
            @JsonPropertyDescription(
                            "ipFamilies of both Services. Valid: IPv4 or IPv6 with SingleStack, and"
                                    + " both of them, in any order, with PreferDualStack or"
                                    + " RequireDualStack. Default: chosen by Kubernetes. Kubernetes"
                                    + " refuses to change the first one of an existing Service.")
                    @Size(max = 2)
                    @Nullable List<IpFamily> ipFamilies) {
        @SuppressWarnings("NullAway")
        public Listeners {
            external = external == null ? new External(null, null, null) : external;
        }

        /// Creates listeners with the cluster's default IP families.
        public Listeners(External external) {
            this(external, null, null);
        }
    }

    /// Number of IP families of a Service. The names are those of Kubernetes.
    public enum IpFamilyPolicy {
        SingleStack,
        PreferDualStack,
        RequireDualStack
    }

    /// IP family of a Service. The names are those of Kubernetes.
    public enum IpFamily {
        IPv4,
        IPv6
    }

    @JsonClassDescription("Service for clients outside the cluster.")
    @ValidationRule(
            value = CelRules.LOAD_BALANCER_ONLY,
            message = CelRules.LOAD_BALANCER_ONLY_MESSAGE)
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record External(
            @JsonPropertyDescription(
                            "Type of the Service: LoadBalancer, NodePort, or None for no Service."
                                    + " Default: None. It has the same ports as the Service"
                                    + " NAME-client. Clients connect to the address in"
                                    + " status.endpoints.external. A change restarts nothing.")
                    @Default("None")
                    ExternalType type,
            @JsonPropertyDescription(
                            "Annotations of the Service, such as the settings of a cloud's load"
                                    + " balancer.")
                    @Nullable Map<String, String> annotations,
            @JsonPropertyDescription(
                            "Address ranges from which the load balancer accepts clients, such as"
                                + " 203.0.113.0/24. Only valid with type LoadBalancer. Default: any"
                                + " address.")
                    @Size(max = 64)
                    @ValidationRule(
                            value = CelRules.SOURCE_RANGES,
                            message = CelRules.SOURCE_RANGES_MESSAGE)
                    @Nullable List<String> sourceRanges,
            @JsonPropertyDescription(
                            "Adds a Service POD-external of the same type for each member;"
                                + " status.endpoints.external then lists their addresses. An empty"
                                + " object is enough. Default: no such Services.")
                    @JsonInclude(JsonInclude.Include.NON_NULL)
                    @Nullable PerMember perMember) {
        /// The constructor of release 0.1.0.
        @SuppressWarnings("NullAway")
        public External(
                @Nullable ExternalType type,
                @Nullable Map<String, String> annotations,
                @Nullable List<String> sourceRanges) {
            this(type, annotations, sourceRanges, null);
        }

        @SuppressWarnings("NullAway")
        public External {
            type = type == null ? ExternalType.None : type;
        }
    }

    @JsonClassDescription("One external Service for each member.")
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record PerMember(
            @JsonPropertyDescription(
                            "Annotations of these Services. In a value, {pod} is replaced by the"
                                    + " name of the member's pod.")
                    @Nullable Map<String, String> annotations) {}

    /// Type of the Service for clients outside the cluster. The names are those of Kubernetes.
    public enum ExternalType {
        None,
        LoadBalancer,
        NodePort
    }

    public enum StorageType {
        Persistent,
        /// For tests: a member loses its data with its pod.
        Ephemeral
    }

    @JsonClassDescription("Volume of a member.")
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record Volume(
            @JsonPropertyDescription(
                            "Size of the volume. Valid: an integer with Mi, Gi, Ti, M, G"
                                    + " or T. Default: 8Gi. It can be increased without a restart"
                                    + " if the StorageClass allows that, and decreased only with"
                                    + " allowReplacement.")
                    @Default("8Gi")
                    @Pattern("^[1-9][0-9]{0,5}(Mi|Gi|Ti|M|G|T)$")
                    @Size(max = 8)
                    String size,
            @JsonPropertyDescription(
                            "StorageClass of the volume. Default: the default class of the cluster."
                                    + " Can be changed only with allowReplacement.")
                    @Pattern("^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$")
                    @Nullable String storageClassName) {
        @SuppressWarnings("NullAway")
        public Volume {
            size = size == null ? "8Gi" : size;
        }

        /// Returns the size in bytes.
        public long bytes() {
            return bytes(size);
        }

        /// Returns a size such as `8Gi` in bytes.
        public static long bytes(String size) {
            int end = size.length();
            while (end > 0 && !Character.isDigit(size.charAt(end - 1))) {
                end--;
            }
            long number = Long.parseLong(size.substring(0, end));
            return switch (size.substring(end)) {
                case "Mi" -> number << 20;
                case "Gi" -> number << 30;
                case "Ti" -> number << 40;
                case "M" -> number * 1_000_000;
                case "G" -> number * 1_000_000_000;
                case "T" -> number * 1_000_000_000_000L;
                default -> number;
            };
        }
    }

    @JsonClassDescription("Whether volumes are deleted when they are no longer used.")
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record Retention(
            @JsonPropertyDescription(
                            "What happens to all volumes when the Ensemble is deleted: Retain or"
                                + " Delete. Default: Retain. A new Ensemble of the same name"
                                + " continues with retained volumes. With Delete, the deletion of"
                                + " the Ensemble waits for the operator.")
                    @Default("Retain")
                    Keep whenDeleted,
            @JsonPropertyDescription(
                            "What happens to the volumes of a member that is removed by a smaller"
                                    + " number of replicas: Retain or Delete. Default: Retain.")
                    @Default("Retain")
                    Keep whenScaled) {
        @SuppressWarnings("NullAway")
        public Retention {
            whenDeleted = whenDeleted == null ? Keep.Retain : whenDeleted;
            whenScaled = whenScaled == null ? Keep.Retain : whenScaled;
        }
    }

    /// What happens to volumes that are no longer used. The names are those of Kubernetes.
    public enum Keep {
        Retain,
        Delete
    }

    @JsonClassDescription("How members are restarted after a change.")
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record Update(
            @JsonPropertyDescription(
                            "Automatic: the operator restarts outdated members one by"
                                    + " one. Manual: it waits until the restarts are approved"
                                    + " through approvedRevision or the annotation"
                                    + " ensemble.dev/approved; the condition UpToDate shows the"
                                    + " revision. Default: Automatic.")
                    @Default("Automatic")
                    Strategy strategy,
            @JsonPropertyDescription(
                            "How the leader is restarted. TransferFirst: it transfers"
                                    + " leadership to an updated member and is restarted"
                                    + " afterwards. RestartLast: it transfers leadership while it"
                                    + " shuts down. Default: TransferFirst.")
                    @Default("TransferFirst")
                    Leader leader,
            @JsonPropertyDescription(
                            "Time in seconds for which all members must have been ready before the"
                                    + " next one is restarted. Valid: 0 to 3600. Default: 15.")
                    @Default("15")
                    @Min(0)
                    @Max(3600)
                    Integer minReadySeconds,
            @JsonPropertyDescription(
                            "Time after which a restarted member that is not ready is"
                                    + " reported as failed in the condition UpToDate. Only the"
                                    + " report depends on it. Valid: a duration such as 90s, 10m or"
                                    + " 1h30m. Default: 10m.")
                    @Default("10m")
                    @Pattern("^" + SpecRules.TIME_SPAN + "$")
                    String memberTimeout,
            @JsonPropertyDescription(
                            "Times at which healthy members may be restarted. Default: any time."
                                    + " Broken members are restarted at any time.")
                    @Size(max = 16)
                    @Nullable List<MaintenanceWindow> maintenanceWindows,
            @JsonPropertyDescription(
                            "With strategy Manual: the revision whose restarts are"
                                    + " approved, as shown in the condition UpToDate. Default:"
                                    + " none.")
                    @Size(max = 64)
                    @Nullable String approvedRevision) {
        /// Creates settings in which any required approval is given by the annotation.
        @SuppressWarnings("NullAway")
        public Update(
                @Nullable Strategy strategy,
                @Nullable Leader leader,
                @Nullable Integer minReadySeconds,
                @Nullable String memberTimeout,
                @Nullable List<MaintenanceWindow> maintenanceWindows) {
            this(strategy, leader, minReadySeconds, memberTimeout, maintenanceWindows, null);
        }

        @SuppressWarnings("NullAway")
        public Update {
            strategy = strategy == null ? Strategy.Automatic : strategy;
            leader = leader == null ? Leader.TransferFirst : leader;
            minReadySeconds = minReadySeconds == null ? Integer.valueOf(15) : minReadySeconds;
            memberTimeout = memberTimeout == null ? "10m" : memberTimeout;
        }

        /// Returns `memberTimeout` in seconds.
        public long memberTimeoutSeconds() {
            return seconds(memberTimeout);
        }
    }

    /// Returns a duration such as `10m` or `1h30m` in seconds.
    private static long seconds(String span) {
        return Duration.parse("PT" + span.toUpperCase(Locale.ROOT)).toSeconds();
    }

    @JsonClassDescription("A time at which healthy members may be restarted.")
    @ValidationRule(
            value = CelRules.WINDOW_HAS_SCHEDULE,
            message = CelRules.WINDOW_HAS_SCHEDULE_MESSAGE)
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record MaintenanceWindow(
            @JsonPropertyDescription(
                            "When the window opens, as in a crontab: minute, hour, day of the"
                                + " month, month and day of the week (0 and 7 are Sunday). Valid:"
                                + " numbers, names such as MON or JAN, *, lists, ranges, steps, and"
                                + " shorthands such as @daily. Example: 0 2 * * SAT,SUN.")
                    @Pattern(MaintenanceWindow.CRON)
                    @Size(max = 128)
                    @Nullable String schedule,
            @JsonPropertyDescription(
                            "How long the window stays open. Valid: a duration such as"
                                    + " 90s, 10m or 1h30m; at most 24h. Default: 1h.")
                    @Pattern(
                            "^([1-9][0-9]{0,4}s|[1-9][0-9]{0,2}m|1[0-3][0-9]{2}m|([1-9]|1[0-9]|2[0-4])h|([1-9]|1[0-9]|2[0-3])h[1-5]?[0-9]m)$")
                    @Size(max = 8)
                    @Default("1h")
                    String duration,
            @JsonPropertyDescription("Time zone of schedule, such as Europe/Berlin. Default: UTC.")
                    @Pattern(MaintenanceWindow.ZONE)
                    @Size(max = 64)
                    @Nullable String timeZone,
            @JsonPropertyDescription("Deprecated alias of schedule.")
                    @Pattern(MaintenanceWindow.CRON)
                    @Size(max = 128)
                    @Nullable String cron,
            @JsonPropertyDescription("Deprecated alias of timeZone.")
                    @Pattern(MaintenanceWindow.ZONE)
                    @Size(max = 64)
                    @Nullable String tz) {
        private static final String CRON = "^(@[a-z]+|[0-9A-Za-z*?,/-]+( +[0-9A-Za-z*?,/-]+){4})$";
        private static final String ZONE = "^[A-Za-z0-9/_+-]+$";

        @SuppressWarnings("NullAway")
        public MaintenanceWindow {
            duration = duration == null ? "1h" : duration;
        }

        /// Creates a window with the current field names.
        public MaintenanceWindow(String schedule, String duration, String timeZone) {
            this(schedule, duration, timeZone, null, null);
        }

        /// Returns the cron expression, from either of its two fields.
        public String cronExpression() {
            return EnsembleBackupScheduleSpec.first(schedule, cron, "");
        }

        /// Returns the time zone of the expression, from either of its two fields.
        public String zone() {
            return EnsembleBackupScheduleSpec.first(timeZone, tz, "UTC");
        }

        /// Returns `duration` in seconds.
        public long durationSeconds() {
            return seconds(duration);
        }
    }

    /// How the leader is restarted.
    public enum Leader {
        TransferFirst,
        RestartLast
    }

    /// Whether restarts need a user's approval.
    public enum Strategy {
        Automatic,
        Manual
    }

    @JsonClassDescription("How members are spread over zones and nodes.")
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record Availability(
            @JsonPropertyDescription(
                            "How strictly members are kept in different zones and on different"
                                    + " nodes.")
                    @Default("{}")
                    Spread spread,
            @JsonPropertyDescription(
                            "Zone (topology.kubernetes.io/zone) to move the leader into. Default:"
                                    + " none.")
                    @Nullable String preferredLeaderZone,
            @JsonPropertyDescription(
                            "Whether to spread the clients evenly over the members after restarts"
                                    + " and scaling, by disconnecting idle ones. Do not use it with"
                                    + " clients that lose their session on a disconnect, such as"
                                    + " ClickHouse. Default: false.")
                    @Nullable Boolean rebalanceClients) {
        /// Creates settings without client rebalancing.
        public Availability(Spread spread, @Nullable String preferredLeaderZone) {
            this(spread, preferredLeaderZone, null);
        }

        /// Creates settings without a preferred zone.
        public Availability(Spread spread) {
            this(spread, null);
        }

        @SuppressWarnings("NullAway")
        public Availability {
            spread = spread == null ? new Spread(null, null) : spread;
            preferredLeaderZone = "".equals(preferredLeaderZone) ? null : preferredLeaderZone;
        }
    }

    @JsonClassDescription(
            "How strictly members are kept in different zones and on different nodes.")
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record Spread(
            @JsonPropertyDescription(
                            "Whether members run in different zones. Required: a member that would"
                                + " break the balance is not started. Preferred: members are spread"
                                + " if possible. Off: zones are ignored. Default: Preferred.")
                    @Default("Preferred")
                    SpreadPolicy zones,
            @JsonPropertyDescription(
                            "Whether members run on different nodes. Required: a member that would"
                                + " break the balance is not started. Preferred: members are spread"
                                + " if possible. Off: nodes are ignored. Default: Preferred.")
                    @Default("Preferred")
                    SpreadPolicy hosts) {
        @SuppressWarnings("NullAway")
        public Spread {
            zones = zones == null ? SpreadPolicy.Preferred : zones;
            hosts = hosts == null ? SpreadPolicy.Preferred : hosts;
        }
    }

    /// How strictly members are kept apart.
    public enum SpreadPolicy {
        Required,
        Preferred,
        Off
    }
}
