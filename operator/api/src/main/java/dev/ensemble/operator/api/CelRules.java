package dev.ensemble.operator.api;

/// CEL rules that the API server evaluates for the spec of an [Ensemble]. [SpecRules] repeats those
/// that must also hold where no API server validates a spec; the two must agree.
///
/// The API server also evaluates the spec-level rules on the spec's default, which is still an
/// empty object at that point. So each of them must accept missing fields.
final class CelRules {
    static final String ONE_IMAGE =
            "!has(self.version) || !has(self.image) ||"
                    + " (!has(self.image.tag) && !has(self.image.digest))";
    static final String ONE_IMAGE_MESSAGE =
            "set either spec.version, or spec.image.tag or"
                    + " spec.image.digest: both select an image";

    static final String ODD_REPLICAS =
            "!has(self.replicas) || self.replicas % 2 == 1 || (has(self.allowEvenReplicas) &&"
                    + " self.allowEvenReplicas)";
    static final String ODD_REPLICAS_MESSAGE =
            "spec.replicas must be odd (1, 3, 5, 7 or 9): an even number"
                    + " of voters tolerates no more failures than one voter less;"
                    + " set spec.allowEvenReplicas to allow it anyway";

    static final String ONE_RESOURCES =
            "!has(self.resources) || !has(self.podTemplate) || !has(self.podTemplate.spec) ||"
                    + " !has(self.podTemplate.spec.resources)";
    static final String ONE_RESOURCES_MESSAGE =
            "set either spec.resources or"
                    + " spec.podTemplate.spec.resources, which are equivalent";

    static final String HIGHEST_MYID =
            "!has(self.firstMyid) || !has(self.replicas)"
                    + " || self.firstMyid + self.replicas - 1 <= 100";
    static final String HIGHEST_MYID_MESSAGE =
            "spec.firstMyid + spec.replicas - 1 may be at most 100";

    static final String BOOTSTRAP_STAYS =
            "has(self.bootstrap) == has(oldSelf.bootstrap) && (!has(self.bootstrap) ||"
                    + " self.bootstrap == oldSelf.bootstrap)";
    static final String BOOTSTRAP_STAYS_MESSAGE =
            "spec.bootstrap cannot be changed: it applies only at"
                    + " creation; create another Ensemble";

    static final String MYID_STAYS = "self == oldSelf";
    static final String MYID_STAYS_MESSAGE =
            "spec.firstMyid cannot be changed: members keep their myid permanently";

    static final String OBSERVER_MYID_STAYS = "self == oldSelf";
    static final String OBSERVER_MYID_STAYS_MESSAGE =
            "spec.observers.firstMyid cannot be changed: members keep" + " their myid permanently";

    static final String ONE_BACKUP = "has(self.claim) != has(self.s3)";
    static final String ONE_BACKUP_MESSAGE = "fromBackup must have either claim or s3";

    static final String ONE_BEGINNING =
            "[has(self.fromBackup), has(self.fromVolume), has(self.fromZooKeeper),"
                    + " has(self.fromMigration) && self.fromMigration].exists_one(b, b)";
    static final String ONE_BEGINNING_MESSAGE =
            "spec.bootstrap must have exactly one of fromBackup, fromVolume, fromZooKeeper and"
                    + " fromMigration: true";

    static final String ONE_PLACE =
            "has(self.claims) != has(self.s3) && has(self.s3) == has(self.folders)";
    static final String ONE_PLACE_MESSAGE =
            "fromZooKeeper must have either claims, or s3 and folders";

    static final String MAJORITY =
            "[has(self.claims) ? size(self.claims) : 0, has(self.folders) ? size(self.folders) : 0]"
                    + ".exists(n, n * 2 > self.servers && n <= self.servers)";
    static final String MAJORITY_MESSAGE =
            "fromZooKeeper must list the data of a majority of the"
                    + " servers: fewer may lack acknowledged writes";

    static final String ALL_DIFFERENT = "self.all(c, self.exists_one(o, o == c))";
    static final String DIFFERENT_CLAIMS_MESSAGE =
            "fromZooKeeper.claims must list each server once";
    static final String DIFFERENT_FOLDERS_MESSAGE =
            "fromZooKeeper.folders must list each server once";

    static final String BACKUP_WITHOUT_PREFIX = "!has(self.s3) || !has(self.s3.prefix)";
    static final String BACKUP_WITHOUT_PREFIX_MESSAGE =
            "fromBackup.s3 has no prefix: file is the whole key, as"
                    + " status.file of the EnsembleBackup is";

    static final String CLIENT_AUTHORITIES =
            "!has(self.clientAuth) || self.clientAuth == 'None' || has(self.secretName) ||"
                    + " has(self.trustSecretName) || has(self.issuerRef)";
    static final String CLIENT_AUTHORITIES_MESSAGE =
            "spec.tls.client.clientAuth asks clients for certificates, so"
                    + " trustSecretName must name a Secret whose ca.crt contains"
                    + " their CAs";

    static final String JVM_OPTIONS = "self.all(o, o.matches('^-[^\\\\s\"\\'@]+$'))";
    static final String JVM_OPTIONS_MESSAGE =
            "each of spec.jvm.options must start with '-' and contain no"
                    + " white space, quote or '@'";

    static final String LAYOUT_STAYS = "has(self.snapshots) == has(oldSelf.snapshots)";
    static final String LAYOUT_STAYS_MESSAGE =
            "spec.storage.snapshots cannot be added or removed: the members' data would"
                    + " have to move; create another Ensemble, with a backup of this one";

    static final String LOAD_BALANCER_ONLY =
            "!has(self.sourceRanges) || size(self.sourceRanges) == 0 ||"
                    + " self.type == 'LoadBalancer'";
    static final String LOAD_BALANCER_ONLY_MESSAGE =
            "spec.listeners.external.sourceRanges needs type"
                    + " LoadBalancer: Kubernetes ignores it for other types";

    /// Kubernetes also accepts one family with a dual-stack policy. It then adds the other family
    /// to the Service itself, and rejects every later apply that names only one.
    static final String IP_FAMILIES =
            "!has(self.ipFamilies) || size(self.ipFamilies) == 0 || (has(self.ipFamilyPolicy) &&"
                    + " self.ipFamilyPolicy != 'SingleStack' ? size(self.ipFamilies) == 2 &&"
                    + " self.ipFamilies[0] != self.ipFamilies[1] : size(self.ipFamilies) == 1)";

    static final String IP_FAMILIES_MESSAGE =
            "spec.listeners.ipFamilies must be [IPv4] or [IPv6] with ipFamilyPolicy SingleStack or"
                    + " none, and [IPv4, IPv6] or [IPv6, IPv4] with PreferDualStack or"
                    + " RequireDualStack";

    private static final String REPLACES =
            "(has(self.allowReplacement) && self.allowReplacement) || ";
    private static final String BOTH_HAVE_SNAPSHOTS =
            "!has(self.snapshots) || !has(oldSelf.snapshots) || ";

    /// Avoids optional fields (`self.?log`), because the API server cannot estimate their cost.
    static final String CLASS_STAYS =
            REPLACES
                    + "((!has(self.log) || !has(oldSelf.log) || (has(self.log.storageClassName) ?"
                    + " has(oldSelf.log.storageClassName) && self.log.storageClassName =="
                    + " oldSelf.log.storageClassName : !has(oldSelf.log.storageClassName))) && ("
                    + BOTH_HAVE_SNAPSHOTS
                    + "(has(self.snapshots.storageClassName) ?"
                    + " has(oldSelf.snapshots.storageClassName) && self.snapshots.storageClassName"
                    + " == oldSelf.snapshots.storageClassName :"
                    + " !has(oldSelf.snapshots.storageClassName))))";

    static final String CLASS_STAYS_MESSAGE =
            "storageClassName cannot be changed: a volume keeps its class; set"
                    + " spec.storage.allowReplacement to replace the volumes one member at a time";

    static final String SIZE_GROWS =
            REPLACES
                    + "((!has(self.log) || !has(oldSelf.log) || !isQuantity(self.log.size) ||"
                    + " quantity(self.log.size).compareTo(quantity(oldSelf.log.size)) >= 0) && ("
                    + BOTH_HAVE_SNAPSHOTS
                    + "!isQuantity(self.snapshots.size) ||"
                    + " quantity(self.snapshots.size).compareTo(quantity(oldSelf.snapshots.size))"
                    + " >= 0))";
    static final String SIZE_GROWS_MESSAGE =
            "the size may only grow; set spec.storage.allowReplacement to replace the volumes by"
                    + " smaller ones, one member at a time";

    static final String TYPE_STAYS = "self == oldSelf";
    static final String TYPE_STAYS_MESSAGE =
            "spec.storage.type cannot be changed; create another Ensemble";

    static final String EPHEMERAL_STARTS_EMPTY =
            "!has(self.bootstrap) || !has(self.storage) || !has(self.storage.type) ||"
                    + " self.storage.type != 'Ephemeral'";
    static final String EPHEMERAL_STARTS_EMPTY_MESSAGE =
            "spec.bootstrap needs spec.storage.type Persistent: the initial data is written to a"
                    + " PVC";

    /// Labels by which the operator and its Services find objects.
    static final String OWN_LABEL =
            "^(ensemble[.]dev/.*|app[.]kubernetes[.]io/(name|instance|component|managed-by))$";

    static final String INHERITED_LABELS = "self.all(k, !k.matches('" + OWN_LABEL + "'))";
    static final String INHERITED_LABELS_MESSAGE =
            "ensemble.dev/* and app.kubernetes.io/name, instance, component and managed-by are set"
                    + " by the operator";

    static final String INHERITED_ANNOTATIONS = "self.all(k, !k.startsWith('ensemble.dev/'))";
    static final String INHERITED_ANNOTATIONS_MESSAGE =
            "annotations that start with ensemble.dev/ are set by the operator";

    static final String WINDOW_HAS_SCHEDULE = "has(self.schedule) != has(self.cron)";
    static final String WINDOW_HAS_SCHEDULE_MESSAGE =
            "each of spec.update.maintenanceWindows must have a schedule";

    static final String CONFIG_KEYS =
            "self.all(k, k.matches('^[A-Za-z0-9][A-Za-z0-9._-]{0,127}$'))";
    static final String CONFIG_KEYS_MESSAGE =
            "a key of spec.config may contain only letters, digits, '.'," + " '_' and '-'";

    static final String RESERVED =
            "self.all(k, !k.matches('^(zookeeper[.])?(dataDir|dataLogDir|clientPort"
                + "|clientPortAddress|secureClientPort|secureClientPortAddress|secureClientPortOnly"
                + "|dynamicConfigFile"
                + "|reconfigEnabled|standaloneEnabled|bootstrap|ensembleId|myid|version|peerType"
                + "|electionAlg|admin[.](enableServer|serverPort|serverAddress|tokenFile|operatorKeys)"
                + "|(server|group|weight|metricsProvider)[.].*)$'))";
    static final String RESERVED_MESSAGE =
            "spec.config contains a key that the operator sets itself:"
                    + " ports, directories, membership (server., group., weight.),"
                    + " bootstrap, ensembleId, version, myid, peerType,"
                    + " electionAlg, reconfigEnabled, standaloneEnabled,"
                    + " dynamicConfigFile, admin.enableServer, admin.server*,"
                    + " admin.tokenFile, admin.operatorKeys and metricsProvider."
                    + " are reserved; remove it";

    static final String CONFIG_VALUES =
            "self.all(k, self[k].size() <= 1024 && !self[k].matches('[\\\\x00-\\\\x1f\\\\\\\\]'))";
    static final String CONFIG_VALUES_MESSAGE =
            "a value of spec.config has at most 1024 characters, and no line break, control"
                    + " character or backslash";

    static final String FORCE_HTTPS =
            "(!('admin.forceHttps' in self) || self['admin.forceHttps'] in ['false', 'False'])"
                    + " && (!('zookeeper.admin.forceHttps' in self)"
                    + " || self['zookeeper.admin.forceHttps'] in ['false', 'False'])";
    static final String FORCE_HTTPS_MESSAGE =
            "spec.config[admin.forceHttps] must be false: probes and the" + " operator use HTTP";

    static final String REPOSITORY =
            "!has(self.repository) || has(self.digest) || !self.repository.matches(':[^/]*$')";
    static final String REPOSITORY_MESSAGE =
            "spec.image.repository must not end in a tag: put it into spec.image.tag";

    static final String SOURCE_RANGES =
            "self.all(r, r.matches('^([0-9]{1,3}([.][0-9]{1,3}){3}|[0-9a-fA-F:.]*:[0-9a-fA-F:.]*)"
                    + "/[0-9]{1,3}$'))";
    static final String SOURCE_RANGES_MESSAGE =
            "each of spec.listeners.external.sourceRanges must be a CIDR"
                    + " range, such as 203.0.113.0/24 or 2001:db8::/32";

    static final String ONE_SOURCE = "!has(self.secretName) || !has(self.issuerRef)";
    static final String ONE_PEER_SOURCE_MESSAGE =
            "spec.tls.peer.secretName and issuerRef cannot be given together";
    static final String ONE_CLIENT_SOURCE_MESSAGE =
            "spec.tls.client.secretName and issuerRef cannot be given together";

    private CelRules() {}
}
