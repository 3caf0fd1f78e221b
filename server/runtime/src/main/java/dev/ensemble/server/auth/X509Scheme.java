package dev.ensemble.server.auth;

import dev.ensemble.server.model.Id;

import org.jspecify.annotations.Nullable;

import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import javax.security.auth.x500.X500Principal;

/// The `x509` scheme: a client's identity is the subject of its certificate or one of its subject
/// alternative names, as in ZooKeeper's X509AuthenticationProvider.
///
/// @param superUser identity of the superuser; null for none
/// @param alternativeName selects an alternative name; if null, the identity is the subject in RFC
///   2253 format
public record X509Scheme(@Nullable String superUser, @Nullable AlternativeName alternativeName) {
    static final String SCHEME = "x509";

    /// Selects one subject alternative name of a certificate, and the part of it that is the
    /// identity.
    ///
    /// @param type X.509 name type: 1 email address, 2 DNS name, 6 URI, 7 IP address
    /// @param match exactly one name of this type must match
    /// @param extract finds the identity in that name
    /// @param group the group of `extract` that is the identity; 0 for the whole match
    public record AlternativeName(int type, Pattern match, Pattern extract, int group) {
        @Nullable String id(X509Certificate certificate) {
            List<String> matching = new ArrayList<>();
            try {
                var names = certificate.getSubjectAlternativeNames();
                for (List<?> name : names == null ? List.<List<?>>of() : names) {
                    if (name.get(0).equals(type) && match.matcher("" + name.get(1)).find()) {
                        matching.add("" + name.get(1));
                    }
                }
            } catch (CertificateParsingException _) {
                return null;
            }
            if (matching.size() != 1) {
                return null;
            }
            Matcher found = extract.matcher(matching.getFirst());
            return found.find() ? found.group(group) : null;
        }
    }

    /// Returns the identities in the certificate; empty if it lacks the expected one.
    List<Id> authenticate(X509Certificate certificate) {
        String id =
                alternativeName == null
                        ? certificate.getSubjectX500Principal().getName()
                        : alternativeName.id(certificate);
        if (id == null || id.isEmpty()) {
            return List.of();
        }
        Id own = new Id(SCHEME, id);
        return id.equals(superUser) ? List.of(new Id(Id.SUPER, ""), own) : List.of(own);
    }

    boolean matches(String entry, String identity) {
        return identity.equals(entry) || identity.equals(superUser);
    }

    /// ZooKeeper accepts only subjects here, so its ACLs could not name identities from alternative
    /// names.
    boolean isValid(String id) {
        if (alternativeName != null) {
            return !id.isEmpty();
        }
        try {
            var _ = new X500Principal(id);
            return true;
        } catch (IllegalArgumentException _) {
            return false;
        }
    }
}
