package dev.ensemble.operator.resources;

import dev.ensemble.operator.api.EnsembleSpec;
import dev.ensemble.operator.api.Kerberos;

import io.fabric8.kubernetes.api.model.Volume;
import io.fabric8.kubernetes.api.model.VolumeBuilder;
import io.fabric8.kubernetes.api.model.VolumeMount;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// Mounts the keytab into the pods, adds `krb5.conf` to their ConfigMap, and names both in
/// `zoo.cfg`. Without `spec.auth.kerberos` it adds nothing.
final class KerberosFiles {
    private static final String DIRECTORY = "/etc/ensemble-kerberos";
    private static final String KEYTAB = "keytab";
    private static final String VOLUME = "kerberos";

    private KerberosFiles() {}

    static @Nullable Kerberos of(EnsembleSpec spec) {
        return spec.auth() == null ? null : spec.auth().kerberos();
    }

    static Map<String, String> settings(EnsembleSpec spec) {
        Kerberos kerberos = of(spec);
        var lines = new TreeMap<String, String>();
        if (kerberos != null) {
            lines.put("kerberos.principal", kerberos.principal());
            lines.put("kerberos.keytab", DIRECTORY + "/" + KEYTAB);
            lines.put("java.security.krb5.conf", "/etc/ensemble/" + krb5FileName(kerberos));
        }
        return lines;
    }

    /// Returns the files for the members' ConfigMap, by name.
    static Map<String, String> configFiles(EnsembleSpec spec) {
        Kerberos kerberos = of(spec);
        return kerberos == null ? Map.of() : Map.of(krb5FileName(kerberos), krb5Conf(kerberos));
    }

    /// Java reads the file only once. With its hash in the name, a change of the content changes
    /// `zoo.cfg`, which restarts the members.
    private static String krb5FileName(Kerberos kerberos) {
        return "krb5-" + ZooCfg.sha256(krb5Conf(kerberos)).substring(0, 10) + ".conf";
    }

    private static String krb5Conf(Kerberos kerberos) {
        String realm = kerberos.principal().substring(kerberos.principal().indexOf('@') + 1);
        return kerberos.krb5Conf() == null
                ? "[libdefaults]\n  default_realm = " + realm + "\n"
                : kerberos.krb5Conf();
    }

    static List<Volume> volumes(EnsembleSpec spec) {
        Kerberos kerberos = of(spec);
        return kerberos == null
                ? List.of()
                : List.of(
                        new VolumeBuilder()
                                .withName(VOLUME)
                                .withNewSecret()
                                .withSecretName(kerberos.secretName())
                                .addNewItem()
                                .withKey(kerberos.keytabKey())
                                .withPath(KEYTAB)
                                .endItem()
                                .withDefaultMode(Volumes.READABLE_BY_GROUP)
                                .endSecret()
                                .build());
    }

    /// The whole directory is mounted, since the kubelet does not update a `subPath`.
    static List<VolumeMount> mounts(EnsembleSpec spec) {
        return of(spec) == null ? List.of() : List.of(Volumes.readOnlyMount(VOLUME, DIRECTORY));
    }
}
