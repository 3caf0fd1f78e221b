package dev.ensemble.operator.api;

/// The volumes of a member. Each has its own PVC.
@Internal
public enum VolumeKind {
    /// Identity, epochs and transaction log, which are always on one volume; also the snapshots, if
    /// they have no volume of their own.
    LOG("log", "data", "/var/lib/ensemble"),
    /// Only snapshots.
    SNAPSHOTS("snapshots", "snapshots", "/var/lib/ensemble-snapshots");

    private final String field;
    private final String template;
    private final String path;

    VolumeKind(String field, String template, String path) {
        this.field = field;
        this.template = template;
        this.path = path;
    }

    /// Returns the field of `spec.storage` for this volume.
    public String field() {
        return field;
    }

    /// Returns the name of the PVC template, which is also the name of the volume in the pod.
    public String template() {
        return template;
    }

    /// Returns the mount path.
    public String path() {
        return path;
    }

    /// Returns the name of a member's PVC.
    public String claim(String ensemble, int ordinal) {
        return template + "-" + Labels.pod(ensemble, ordinal);
    }

    /// Returns the kind of volume that a PVC or PVC template is for.
    public static VolumeKind of(String claim) {
        return claim.startsWith(SNAPSHOTS.template) ? SNAPSHOTS : LOG;
    }
}
