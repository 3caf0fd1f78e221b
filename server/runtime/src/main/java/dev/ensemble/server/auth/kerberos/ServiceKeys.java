package dev.ensemble.server.auth.kerberos;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

import javax.security.auth.Subject;
import javax.security.auth.kerberos.KerberosKey;

/// The keys that a member has for its own principals, as of one read of the keytab.
///
/// @param keys at least one
record ServiceKeys(Path keytab, List<KerberosKey> keys) {
    private static final String ANY_HOST = "*";

    /// The AES types of RFC 3962 and RFC 8009. Java disables all others by default.
    private static final Set<Integer> STRONG_TYPES = Set.of(17, 18, 19, 20);

    /// @param principal must include its realm
    static ServiceKeys read(Path keytab, PrincipalName principal) throws IOException {
        return new ServiceKeys(
                keytab,
                Keytab.keys(keytab, name -> matches(principal, name), principal.toString()));
    }

    private static boolean matches(PrincipalName wanted, String name) {
        PrincipalName found = PrincipalName.parse(name);
        if (found != null && found.host() != null && ANY_HOST.equals(wanted.host())) {
            found = new PrincipalName(found.name(), ANY_HOST, found.realm());
        }
        return wanted.equals(found);
    }

    /// Returns credentials of one principal for the JDK. A ticket for an unknown service gets the
    /// first principal: Active Directory issues tickets for all names of an account with one key.
    Subject subjectFor(String service) {
        List<KerberosKey> chosen = of(service);
        if (chosen.isEmpty()) {
            chosen = of(keys.getFirst().getPrincipal().getName());
        }
        return new Subject(
                true, Set.of(chosen.getFirst().getPrincipal()), Set.of(), Set.copyOf(chosen));
    }

    private List<KerberosKey> of(String principal) {
        return keys.stream().filter(key -> key.getPrincipal().getName().equals(principal)).toList();
    }

    /// Returns why no key matches the ticket, or null if one should match.
    @Nullable String mismatch(ServiceTicket ticket) {
        List<KerberosKey> own = of(ticket.service());
        if (own.isEmpty()) {
            return "wrong principal: the client's ticket is for %s, but this server is %s"
                    .formatted(KerberosErrors.printable(ticket.service()), principals());
        }
        if (ticket.keyVersion() != 0 && !versions(own).contains(ticket.keyVersion())) {
            return "the client's ticket needs key version %d of %s, but the keytab %s has the versions %s"
                    .formatted(ticket.keyVersion(), ticket.service(), keytab, versions(own));
        }
        if (own.stream().noneMatch(key -> key.getKeyType() == ticket.encryptionType())) {
            return "the client's ticket has encryption type %d, for which the keytab %s has no key of %s"
                    .formatted(ticket.encryptionType(), keytab, ticket.service());
        }
        return null;
    }

    boolean hasStrongKey() {
        return keys.stream().anyMatch(key -> STRONG_TYPES.contains(key.getKeyType()));
    }

    String principals() {
        return Keytab.principals(keys);
    }

    Set<Integer> versions() {
        return versions(keys);
    }

    private static Set<Integer> versions(List<KerberosKey> keys) {
        return keys.stream()
                .map(KerberosKey::getVersionNumber)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /// Omits the keys.
    @Override
    public String toString() {
        return principals() + " " + versions();
    }
}
