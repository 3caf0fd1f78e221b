package dev.ensemble.operator.certificates;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.operator.TestEffort;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/// Simulates the renewal and replacement of certificates with real keys.
final class CertificateRotationTest {
    private static final Instant BEGIN = Instant.parse("2026-01-01T00:00:00Z");
    private static final int SIZE = 3;
    private static final CertificateIssuer MAKER = new CertificateIssuer();

    private static CertificateRotation.Requirements want(String rotatedAt, Duration overlap) {
        Map<String, List<String>> leaves = new TreeMap<>();
        for (int myid = 1; myid <= SIZE; myid++) {
            leaves.put(myid + ".pem", List.of("e-" + myid + ".svc", "ensemble://id/" + myid));
        }
        return new CertificateRotation.Requirements(
                "e.ns", leaves, rotatedAt, overlap, Map.of(), null);
    }

    /// The two Secrets, and members that load their mounted files at any time.
    private static final class SimulatedMembers {
        private Map<String, String> ca = new TreeMap<>();
        private Map<String, String> members = new TreeMap<>();
        private final Map<Integer, Map<String, String>> loaded = new TreeMap<>();
        private final List<String> changes = new ArrayList<>();
        private CertificateRotation.Requirements required = want("", Duration.ZERO);
        private Instant now = BEGIN;

        /// Reconciles until nothing is left to do, or until the operator crashes after this many
        /// writes.
        ///
        /// @return what the CA rotation is waiting for; null if nothing
        @Nullable String reconcile(int writes) {
            for (int i = 0; i < writes; i++) {
                CertificateRotation.Decision next =
                        CertificateRotation.next(
                                MAKER,
                                TlsSecrets.of(ca, members),
                                required,
                                loadedCertificates(),
                                now);
                if (!next.secrets().caEntries().equals(ca)) {
                    ca = next.secrets().caEntries();
                } else if (!next.secrets().memberEntries().equals(members)) {
                    members = next.secrets().memberEntries();
                } else {
                    return next.waitingFor();
                }
                changes.add(String.valueOf(next.change()));
            }
            return null;
        }

        CertificateRotation.LoadedCertificates loadedCertificates() {
            return new CertificateRotation.LoadedCertificates(
                    loaded.size() == SIZE,
                    loaded.entrySet().stream()
                            .map(each -> shown(each.getKey(), each.getValue()).fingerprint())
                            .toList(),
                    loaded.values().stream()
                            .map(each ->
                                    CertificateInfo.all(text(each, TlsSecrets.TRUSTED)).stream()
                                            .map(CertificateInfo::fingerprint)
                                            .collect(Collectors.toSet()))
                            .toList());
        }

        void load(int myid) {
            if (members.containsKey(myid + ".pem")) {
                loaded.put(myid, members);
                checkTrust();
            }
        }

        /// Checks that each member trusts the certificate that each other member uses.
        private void checkTrust() {
            loaded.forEach((shows, files) -> {
                String issuer = shown(shows, files).issuer();
                loaded.forEach((sees, trust) ->
                        assertTrue(
                                CertificateInfo.all(text(trust, TlsSecrets.TRUSTED)).stream()
                                        .anyMatch(each -> each.subject().equals(issuer)),
                                () ->
                                        "%d does not trust %d, after %s"
                                                .formatted(sees, shows, changes)));
            });
        }

        private static CertificateInfo shown(int myid, Map<String, String> files) {
            return CertificateInfo.all(text(files, myid + ".pem")).getFirst();
        }

        private static String text(Map<String, String> files, String name) {
            return Objects.requireNonNull(files.get(name));
        }

        void settle() {
            for (int i = 0; i < 10; i++) {
                reconcile(9);
                for (int myid = 1; myid <= SIZE; myid++) {
                    load(myid);
                }
            }
        }

        List<CertificateInfo> trusted() {
            return CertificateInfo.all(text(members, TlsSecrets.TRUSTED));
        }
    }

    /// All members mount the same files.
    @Test
    void memberCanReadOnlyItsOwnKey() {
        SimulatedMembers simulation = new SimulatedMembers();
        simulation.settle();
        String shared = SimulatedMembers.text(simulation.members, "1.pem");
        CertificateRotation.Requirements plain = want("", Duration.ZERO);
        simulation.required =
                new CertificateRotation.Requirements(
                        plain.name(),
                        plain.certificateNames(),
                        "",
                        Duration.ZERO,
                        Map.of("1.pem", "one", "2.pem", "two", "3.pem", "three"),
                        null);
        simulation.settle();
        String own = SimulatedMembers.text(simulation.members, "1.pem");
        assertNotEquals(
                CertificateInfo.all(shared).getFirst(),
                CertificateInfo.all(own).getFirst(),
                "others could read the earlier key");
        assertTrue(CertificateIssuer.isReadable(own, "one"));
        assertFalse(CertificateIssuer.isReadable(own, "two"));
        assertFalse(CertificateIssuer.isReadable(own, null));
        simulation.settle();
        assertEquals(own, SimulatedMembers.text(simulation.members, "1.pem"), "it stays");
    }

    @Test
    void lostSecretDoesNotChangePasswords() {
        KeyPasswords first = KeyPasswords.of(null, null);
        Map<String, String> mounted = first.entries(List.of("e-0", "e-1"));
        assertNotEquals(mounted.get("e-0"), mounted.get("e-1"));
        String copy = first.addTo(Map.of()).get(KeyPasswords.SEED);
        assertEquals(mounted, KeyPasswords.of(null, copy).entries(List.of("e-0", "e-1")));
        assertNotEquals(mounted, KeyPasswords.of(null, null).entries(List.of("e-0", "e-1")));
    }

    @Test
    void eachMemberHasItsOwnCertificate() {
        SimulatedMembers simulation = new SimulatedMembers();
        simulation.settle();
        assertEquals(1, simulation.trusted().size());
        for (int myid = 1; myid <= SIZE; myid++) {
            CertificateInfo leaf = SimulatedMembers.shown(myid, simulation.members);
            assertEquals(List.of("e-" + myid + ".svc", "ensemble://id/" + myid), leaf.names());
            assertEquals(simulation.trusted().getFirst().subject(), leaf.issuer());
            assertEquals(BEGIN.plus(CertificateRotation.LEAF_LIFE), leaf.notAfter());
        }
        assertFalse(simulation.members.toString().contains("current.key"));
        int writes = simulation.changes.size();
        simulation.settle();
        assertEquals(
                writes, simulation.changes.size(), "the Secrets are not written without a change");
    }

    @Test
    void certificatesAreRenewedBeforeTheyExpire() {
        SimulatedMembers simulation = new SimulatedMembers();
        simulation.settle();
        CertificateInfo first = SimulatedMembers.shown(1, simulation.members);
        simulation.now =
                BEGIN.plus(CertificateRotation.LEAF_LIFE)
                        .minus(CertificateRotation.RENEW_LEAF_BEFORE);
        simulation.settle();
        assertEquals(first, SimulatedMembers.shown(1, simulation.members));
        simulation.now = simulation.now.plusSeconds(1);
        simulation.settle();
        assertNotEquals(first, SimulatedMembers.shown(1, simulation.members));
        assertEquals(1, simulation.trusted().size(), "the authority is the same");
    }

    @Test
    void anCaIsReplacedBeforeItExpires() {
        SimulatedMembers simulation = new SimulatedMembers();
        simulation.settle();
        CertificateInfo first = simulation.trusted().getFirst();
        simulation.now =
                BEGIN.plus(CertificateRotation.CA_LIFE)
                        .minus(CertificateRotation.RENEW_CA_BEFORE)
                        .plusSeconds(1);
        simulation.settle();
        assertEquals(1, simulation.trusted().size());
        assertNotEquals(first, simulation.trusted().getFirst());
    }

    @Test
    void eachStepWaitsForEveryMember() {
        SimulatedMembers simulation = new SimulatedMembers();
        simulation.settle();
        CertificateInfo first = simulation.trusted().getFirst();
        simulation.required = want("2026-02-01T00:00:00Z", Duration.ZERO);
        assertEquals(
                "every member to trust the new certificate authority", simulation.reconcile(9));
        assertEquals(2, simulation.trusted().size());
        assertEquals(first.subject(), SimulatedMembers.shown(1, simulation.members).issuer());
        simulation.load(1);
        simulation.load(2);
        simulation.reconcile(9);
        assertEquals(first.subject(), SimulatedMembers.shown(1, simulation.members).issuer());

        simulation.load(3);
        assertEquals("every member to use a certificate of the new CA", simulation.reconcile(9));
        assertNotEquals(first.subject(), SimulatedMembers.shown(1, simulation.members).issuer());
        assertEquals(2, simulation.trusted().size());
        simulation.load(1);
        simulation.loaded.remove(2); // It does not respond.
        simulation.load(3);
        simulation.reconcile(9);
        assertEquals(2, simulation.trusted().size());

        simulation.load(2);
        assertNull(simulation.reconcile(9));
        assertEquals(1, simulation.trusted().size());
        int writes = simulation.changes.size();
        simulation.settle();
        assertEquals(writes, simulation.changes.size(), "each request replaces the authority once");
    }

    @Test
    void clientsGetTimeToTrustTheNextCa() {
        SimulatedMembers simulation = new SimulatedMembers();
        simulation.settle();
        simulation.required = want("2026-02-01T00:00:00Z", Duration.ofHours(24));
        simulation.settle();
        assertEquals(
                "clients to learn of the new certificate authority, until 2026-01-02T00:00:00Z",
                simulation.reconcile(9));
        simulation.now = BEGIN.plus(Duration.ofHours(24));
        simulation.settle();
        assertEquals(1, simulation.trusted().size());
    }

    @Test
    void aLostCaIsReplacedWhileItIsStillTrusted() {
        SimulatedMembers simulation = new SimulatedMembers();
        simulation.settle();
        CertificateInfo first = simulation.trusted().getFirst();
        simulation.ca = new TreeMap<>();
        simulation.reconcile(9);
        assertTrue(simulation.trusted().contains(first));
        assertEquals(first.subject(), SimulatedMembers.shown(1, simulation.members).issuer());
        simulation.settle();
        assertEquals(1, simulation.trusted().size());
        assertFalse(simulation.trusted().contains(first));
    }

    @Test
    void lostCertificatesAreReplaced() {
        SimulatedMembers simulation = new SimulatedMembers();
        simulation.settle();
        simulation.members = new TreeMap<>();
        simulation.settle();
        assertEquals(1, simulation.trusted().size());
        assertEquals(SIZE + 1, simulation.members.size());
    }

    /// Members load their files at any time, the operator crashes after any write, and Secrets are
    /// lost one at a time. At any moment all members accept each other's certificates, and in the
    /// end they trust exactly one CA.
    @Test
    void membersAlwaysTrustEachOther() {
        for (int seed = 0; seed < TestEffort.times(10); seed++) {
            Random random = new Random(seed);
            SimulatedMembers simulation = new SimulatedMembers();
            simulation.settle();
            for (int turn = 0; turn < 60; turn++) {
                switch (random.nextInt(12)) {
                    case 0 ->
                            simulation.required = want("wish " + seed + "." + turn, Duration.ZERO);
                    case 1 ->
                            simulation.now =
                                    simulation.now.plus(Duration.ofDays(random.nextInt(400)));
                    case 2 -> {
                        if (random.nextInt(4) == 0 && simulation.trusted().size() == 1) {
                            simulation.ca = new TreeMap<>();
                        }
                    }
                    case 3 -> simulation.loaded.remove(1 + random.nextInt(SIZE));
                    case 4, 5, 6, 7 -> simulation.reconcile(1 + random.nextInt(3));
                    default -> simulation.load(1 + random.nextInt(SIZE));
                }
            }
            simulation.settle();
            assertEquals(1, simulation.trusted().size(), "seed " + seed);
            assertEquals(new TreeSet<>(List.of(1, 2, 3)), simulation.loaded.keySet());
        }
    }

    @Test
    void addressesAndCommonNameAreSignedOnceAndFollowTheSpec() {
        var members = new SimulatedMembers();
        List<String> names = List.of("zk.example.com", "203.0.113.7", "2001:DB8::7");
        members.required =
                new CertificateRotation.Requirements(
                        "e.ns",
                        Map.of("1.pem", names),
                        "",
                        Duration.ZERO,
                        Map.of(),
                        "*.example.com");
        members.reconcile(10);
        assertEquals(2, members.changes.size(), members.changes::toString);
        CertificateInfo signed =
                CertificateInfo.all(members.members.getOrDefault("1.pem", "")).getFirst();
        assertEquals("CN=*.example.com", signed.subject());
        assertEquals(
                List.of("2001:db8:0:0:0:0:0:7", "203.0.113.7", "zk.example.com"), signed.names());
        members.required =
                new CertificateRotation.Requirements(
                        "e.ns", Map.of("1.pem", names), "", Duration.ZERO, Map.of(), null);
        members.reconcile(10);
        assertEquals(3, members.changes.size(), members.changes::toString);
        assertEquals(
                "CN=e.ns 1.pem",
                CertificateInfo.all(members.members.getOrDefault("1.pem", ""))
                        .getFirst()
                        .subject());
    }
}
