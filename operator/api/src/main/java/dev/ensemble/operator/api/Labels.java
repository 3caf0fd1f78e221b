package dev.ensemble.operator.api;

import io.fabric8.kubernetes.api.model.HasMetadata;

import java.util.LinkedHashMap;
import java.util.Map;

/// Names, labels, annotations and ports of the Kubernetes objects of an ensemble. They must never
/// change: the operator would no longer find objects of earlier releases, and the selector of a
/// StatefulSet cannot be updated.
@Internal
public final class Labels {
    public static final int CLIENT_PORT = 2181;

    public static final int SECURE_PORT = 2281;

    public static final int PEER_PORT = 2888;

    /// Port through which members notice immediately that another member was killed. Elections do
    /// not use it.
    public static final int ELECTION_PORT = 3888;

    public static final int ADMIN_PORT = 8080;
    public static final int METRICS_PORT = 7000;

    /// Annotation of StatefulSet and pods: hash of the pod template. A pod with a different hash
    /// must restart. The external Service stores its own hash here.
    public static final String REVISION = "ensemble.dev/revision";

    /// Annotation of the pods: hash of the settings that take effect only after a restart.
    public static final String CONFIG_HASH = "ensemble.dev/config-hash";

    /// Annotation of PVCs, StatefulSet and ConfigMap: identity of the ensemble that the data
    /// belongs to.
    public static final String ENSEMBLE_ID = "ensemble.dev/ensemble-id";

    /// Annotation of PVCs: `NAMESPACE/NAME` of the Ensemble that uses them. A PVC that names
    /// another one is a copy.
    public static final String USED_BY = "ensemble.dev/used-by";

    /// Annotation of PVCs, StatefulSet and ConfigMap: when the ensemble first formed.
    public static final String BOOTSTRAPPED = "ensemble.dev/bootstrapped";

    /// Annotation of StatefulSet and ConfigMap: number of members that should exist now. The
    /// `replicas` of the StatefulSet are 0 while the ensemble hibernates.
    public static final String SIZE = "ensemble.dev/size";

    /// Annotation of the ConfigMap: number of observers that should exist now; missing if there are
    /// none. The observers' StatefulSet stores the same number in [#SIZE].
    public static final String OBSERVERS = "ensemble.dev/observers";

    /// Annotation of the `Ensemble`: the revision whose restarts a user has approved.
    public static final String APPROVED = "ensemble.dev/approved";

    /// Annotation of PVCs, StatefulSet and ConfigMap: the latest quorum-loss recovery decision, in
    /// the form that members read.
    public static final String RECOVERY = "ensemble.dev/recovery";

    /// Annotation of PVCs: id of the recovery that is replacing the members' data with a backup. No
    /// member may run until the value is empty again.
    public static final String RESTORING = "ensemble.dev/restoring";

    /// Annotation of StatefulSet and ConfigMap with the value `default`: members use TLS among each
    /// other although the spec does not ask for it. Ensembles of earlier releases do not have it.
    public static final String PEER_TLS = "ensemble.dev/peer-tls";

    /// Annotation of StatefulSet and ConfigMap: TLS stage of the members, see [TlsStage].
    public static final String TLS = "ensemble.dev/tls";

    /// Annotation of StatefulSet and ConfigMap: the defaults that the operator has filled into the
    /// pod template for fields that the spec omits.
    public static final String POD_DEFAULTS = "ensemble.dev/pod-defaults";

    /// Annotations that keep Argo CD from deleting PVCs. The PVCs have the label
    /// `app.kubernetes.io/instance`, so Argo CD attributes them to the Application of that name,
    /// although its manifests do not contain them.
    public static final Map<String, String> KEPT_BY_ARGO_CD =
            Map.of(
                    "argocd.argoproj.io/compare-options", "IgnoreExtraneous",
                    "argocd.argoproj.io/sync-options", "Prune=false,Delete=false");

    /// Annotation that a user sets to `true` on a PVC to give its member new volumes. The request
    /// is deleted with the PVC, so it is executed only once.
    public static final String REPLACE = "ensemble.dev/replace";

    /// Annotation of a StatefulSet: when the operator last made the StatefulSet controller retry
    /// rejected pods.
    public static final String RETRIED = "ensemble.dev/retried";

    /// Finalizer of an `Ensemble` whose PVCs are to be deleted with it.
    public static final String DELETE_VOLUMES = "ensemble.dev/delete-volumes";

    public static final String MANAGER = "ensemble-operator";

    private static final String COMPONENT = "app.kubernetes.io/component";

    private Labels() {}

    /// Returns whether a PVC has the annotations of [#KEPT_BY_ARGO_CD], with any values.
    public static boolean keptByArgoCd(HasMetadata claim) {
        Map<String, String> annotations = claim.getMetadata().getAnnotations();
        return annotations != null && annotations.keySet().containsAll(KEPT_BY_ARGO_CD.keySet());
    }

    /// Returns the labels that select all members of an ensemble, observers included.
    public static Map<String, String> everybody(String ensemble) {
        Map<String, String> labels = new LinkedHashMap<>();
        labels.put("app.kubernetes.io/name", "ensemble");
        labels.put("app.kubernetes.io/instance", ensemble);
        return labels;
    }

    /// Returns the labels that select the pods of the voters' StatefulSet.
    public static Map<String, String> selector(String ensemble) {
        Map<String, String> labels = everybody(ensemble);
        labels.put(COMPONENT, "server");
        return labels;
    }

    /// Returns the labels that select the observers of an ensemble.
    public static Map<String, String> observersOf(String ensemble) {
        Map<String, String> labels = everybody(ensemble);
        labels.put(COMPONENT, "observer");
        return labels;
    }

    /// Returns the labels that select the pods of an ensemble's backup Jobs.
    public static Map<String, String> backups(String ensemble) {
        Map<String, String> labels = new LinkedHashMap<>();
        labels.put("app.kubernetes.io/name", "ensemble-backup");
        labels.put("app.kubernetes.io/instance", ensemble);
        return labels;
    }

    /// Returns the labels of every object of an ensemble.
    public static Map<String, String> all(String ensemble) {
        Map<String, String> labels = selector(ensemble);
        labels.put("app.kubernetes.io/managed-by", MANAGER);
        return labels;
    }

    /// Returns the name of the observers' StatefulSet. The names of the observers' pods and PVCs
    /// derive from it.
    public static String observers(String ensemble) {
        return ensemble + "-obs";
    }

    /// Returns the name of the headless Service that gives each member a host name.
    public static String peers(String ensemble) {
        return ensemble + "-peers";
    }

    /// Returns the name of the Service for clients in the cluster.
    public static String client(String ensemble) {
        return ensemble + "-client";
    }

    /// Returns the name of the Service for clients outside the cluster.
    public static String external(String ensemble) {
        return ensemble + "-external";
    }

    /// Returns the name of the ConfigMap with `zoo.cfg`.
    public static String config(String ensemble) {
        return ensemble + "-config";
    }

    /// Returns the name of the Secret with the operator's CA for an ensemble.
    public static String authority(String ensemble) {
        return ensemble + "-authority";
    }

    /// Returns the name of the Secret with the members' keys and certificates.
    public static String keys(String ensemble) {
        return ensemble + "-tls";
    }

    /// Returns the name of the Secret with the password of each member's private key.
    public static String keyPasswords(String ensemble) {
        return ensemble + "-tls-passwords";
    }

    /// Returns the prefix of the Secrets that cert-manager fills for connections between members.
    static String issuedForPeers(String ensemble) {
        return ensemble + "-tls-peer";
    }

    /// Returns the prefix of the Secrets that cert-manager fills for clients.
    static String issuedForClients(String ensemble) {
        return ensemble + "-tls-client";
    }

    /// Returns the name of the ConfigMap with the CAs that clients must trust.
    public static String trusted(String ensemble) {
        return ensemble + "-ca";
    }

    /// Returns the name of a member's pod.
    public static String pod(String ensemble, int ordinal) {
        return ensemble + "-" + ordinal;
    }

    /// Returns the name of the PVC for a member's transaction log.
    public static String claim(String ensemble, int ordinal) {
        return VolumeKind.LOG.claim(ensemble, ordinal);
    }

    /// Returns the ordinal of the member that a PVC belongs to; -1 if it is not a PVC of this
    /// ensemble.
    public static int ordinal(String ensemble, String claim) {
        String template = VolumeKind.of(claim).template() + "-";
        return claim.startsWith(template)
                ? podOrdinal(ensemble, claim.substring(template.length()))
                : -1;
    }

    /// Returns whether a PVC has the name of a voter's or an observer's volume.
    public static boolean isMemberClaim(String ensemble, String claim) {
        return ordinal(ensemble, claim) >= 0 || ordinal(observers(ensemble), claim) >= 0;
    }

    /// Returns the ordinal of a pod; -1 if it is not a pod of this StatefulSet.
    public static int podOrdinal(String set, String pod) {
        String prefix = set + "-";
        String ordinal = pod.startsWith(prefix) ? pod.substring(prefix.length()) : "";
        return ordinal.matches("[0-9]{1,3}") ? Integer.parseInt(ordinal) : -1;
    }
}
