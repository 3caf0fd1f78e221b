package dev.ensemble.operator.api;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

/// Validates a spec where no API server does: files given to `ensemble up`, and objects that were
/// stored under an older CRD. [CelRules] has the same rules for the API server.
@Internal
public final class SpecRules {
    /// Durations: seconds, minutes, hours, or hours with minutes.
    static final String TIME_SPAN = "[1-9][0-9]{0,4}(s|m|h([1-5]?[0-9]m)?)";

    /// Each observer costs the leader one copy of every write. With nine voters this makes at most
    /// 24 copies.
    static final int MAX_OBSERVERS = 16;

    /// The myids of voters go up to 100.
    static final int MIN_OBSERVER_MYID = 101;

    /// The highest valid myid is 254.
    static final int MAX_FIRST_OBSERVER_MYID = 254 - MAX_OBSERVERS + 1;

    private static final Pattern SIZE = Pattern.compile("[1-9][0-9]{0,5}(Mi|Gi|Ti|M|G|T)");
    private static final Pattern NAME = Pattern.compile("[a-z]([-a-z0-9]*[a-z0-9])?");
    private static final Pattern DURATION = Pattern.compile(TIME_SPAN);

    /// Default of the server's `tickTime`, in milliseconds.
    public static final int DEFAULT_TICK_MILLIS = 2000;

    private SpecRules() {}

    /// An error in a spec.
    ///
    /// @param field path of the field, such as `spec.replicas`
    /// @param says message with the given value and the valid ones
    public record Problem(String field, String says) {
        @Override
        public String toString() {
            return field + ": " + says;
        }
    }

    /// Returns all errors in a spec; empty if it is valid.
    ///
    /// @param name name of the `Ensemble`
    public static List<Problem> problems(String name, EnsembleSpec spec) {
        List<Problem> found = new ArrayList<>();
        check(
                found,
                name.length() <= 45 && NAME.matcher(name).matches(),
                "metadata.name",
                name,
                "at most 45 characters, lower-case letters, digits and '-', a letter first");
        voters(found, spec);
        storage(found, spec);
        observers(found, spec.observers());
        check(
                found,
                DURATION.matcher(spec.update().memberTimeout()).matches(),
                "spec.update.memberTimeout",
                spec.update().memberTimeout(),
                "a duration such as 10m or 1h30m");
        if (spec.tls() != null) {
            TlsRules.check(found, spec.tls());
        }
        external(found, spec.listeners().external());
        ipFamilies(found, spec.listeners());
        if (spec.bootstrap() != null) {
            BootstrapRules.check(found, name, spec.bootstrap());
        }
        if (spec.auth() != null && spec.auth().kerberos() != null) {
            String principal = String.valueOf(spec.auth().kerberos().principal());
            check(
                    found,
                    principal.matches(Kerberos.PRINCIPAL),
                    "spec.auth.kerberos.principal",
                    principal,
                    "SERVICE/HOST@REALM, such as zookeeper/_HOST@EXAMPLE.COM");
        }
        String preferredLeader = spec.settings().get("preferredLeader");
        check(
                found,
                preferredLeader == null || spec.availability().preferredLeaderZone() == null,
                "spec.config.preferredLeader",
                String.valueOf(preferredLeader),
                "no value while spec.availability.preferredLeaderZone is set");
        PodRules.check(found, spec);
        ConfigRules.check(found, spec.settings());
        return List.copyOf(found);
    }

    private static void voters(List<Problem> found, EnsembleSpec spec) {
        int replicas = spec.replicas();
        check(
                found,
                replicas >= 1 && replicas <= 9 && (replicas % 2 == 1 || spec.allowEvenReplicas()),
                "spec.replicas",
                replicas,
                "1, 3, 5, 7 or 9 (an even number of voters tolerates no more failures than one"
                        + " voter less)");
        check(
                found,
                spec.firstMyid() >= 1 && spec.firstMyid() + replicas - 1 <= 100,
                "spec.firstMyid",
                spec.firstMyid(),
                "1 to 100, and so that the last member's myid is at most 100");
    }

    private static void observers(List<Problem> found, EnsembleSpec.Observers observers) {
        check(
                found,
                observers.replicas() >= 0 && observers.replicas() <= MAX_OBSERVERS,
                "spec.observers.replicas",
                observers.replicas(),
                "0 to " + MAX_OBSERVERS);
        check(
                found,
                observers.firstMyid() >= MIN_OBSERVER_MYID
                        && observers.firstMyid() <= MAX_FIRST_OBSERVER_MYID,
                "spec.observers.firstMyid",
                observers.firstMyid(),
                MIN_OBSERVER_MYID + " to " + MAX_FIRST_OBSERVER_MYID);
    }

    private static void storage(List<Problem> found, EnsembleSpec spec) {
        spec.storage()
                .sizes()
                .forEach((kind, size) ->
                        check(
                                found,
                                SIZE.matcher(size).matches(),
                                "spec.storage." + kind.field() + ".size",
                                size,
                                "an integer with Mi, Gi, Ti, M, G or T, such as 8Gi"));
        check(
                found,
                spec.bootstrap() == null
                        || spec.storage().type() == EnsembleSpec.StorageType.Persistent,
                "spec.storage.type",
                spec.storage().type(),
                "Persistent, because spec.bootstrap writes to a PVC");
    }

    private static void external(List<Problem> found, EnsembleSpec.External external) {
        check(
                found,
                external.sourceRanges() == null
                        || external.sourceRanges().isEmpty()
                        || external.type() == EnsembleSpec.ExternalType.LoadBalancer,
                "spec.listeners.external.type",
                external.type(),
                "LoadBalancer, where sourceRanges are given");
    }

    private static void ipFamilies(List<Problem> found, EnsembleSpec.Listeners listeners) {
        List<EnsembleSpec.IpFamily> families = listeners.ipFamilies();
        if (families == null || families.isEmpty()) {
            return;
        }
        boolean dual =
                listeners.ipFamilyPolicy() != null
                        && listeners.ipFamilyPolicy() != EnsembleSpec.IpFamilyPolicy.SingleStack;
        check(
                found,
                families.size() == (dual ? 2 : 1) && Set.copyOf(families).size() == families.size(),
                "spec.listeners.ipFamilies",
                families,
                dual
                        ? "[IPv4, IPv6] or [IPv6, IPv4], with ipFamilyPolicy "
                                + listeners.ipFamilyPolicy()
                        : "[IPv4] or [IPv6]; both need ipFamilyPolicy PreferDualStack or"
                                + " RequireDualStack");
    }

    static void check(List<Problem> found, boolean ok, String field, Object value, String valid) {
        if (!ok) {
            found.add(new Problem(field, "'" + value + "' is invalid; expected " + valid));
        }
    }
}
