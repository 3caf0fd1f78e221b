package dev.ensemble.server.auth;

import dev.ensemble.server.auth.kerberos.KerberosAcceptor;
import dev.ensemble.server.model.Id;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/// The `sasl` scheme: a client's identity is the name that it authenticated with in a SASL
/// exchange.
///
/// @param users passwords by user name for DIGEST-MD5; null disables that mechanism
/// @param superUsers names of superusers, who have all permissions
/// @param wildcardName name that matches every SASL user in an ACL; null for none
/// @param allowFailedClients whether a client that fails to authenticate keeps its connection,
///   without an identity
/// @param kerberos null disables that mechanism. With no mechanism, the scheme is only valid in
///   ACLs
public record SaslScheme(
        @Nullable Map<String, String> users,
        Set<String> superUsers,
        @Nullable String wildcardName,
        boolean allowFailedClients,
        @Nullable KerberosAcceptor kerberos) {
    static final String SCHEME = "sasl";

    /// `primary/instance@REALM`, as ZooKeeper's KerberosName parses it.
    private static final Pattern PRINCIPAL = Pattern.compile("([^/@]*)(/([^/@]*))?@([^/@]*)");

    public SaslScheme {
        users = users == null ? null : Map.copyOf(users);
        superUsers = Set.copyOf(superUsers);
    }

    /// Creates the scheme without Kerberos.
    public SaslScheme(
            @Nullable Map<String, String> users,
            Set<String> superUsers,
            @Nullable String wildcardName,
            boolean allowFailedClients) {
        this(users, superUsers, wildcardName, allowFailedClients, null);
    }

    /// Returns a copy whose mechanism is Kerberos.
    public SaslScheme withKerberos(KerberosAcceptor acceptor) {
        return new SaslScheme(null, superUsers, wildcardName, allowFailedClients, acceptor);
    }

    /// Returns a new exchange; null if no mechanism is configured.
    public @Nullable SaslExchange newExchange() {
        return users == null && kerberos == null ? null : new SaslExchange(this);
    }

    List<Id> ids(String name) {
        var ids = new ArrayList<Id>();
        ids.add(new Id(SCHEME, name));
        if (superUsers.contains(name)) {
            ids.add(new Id(Id.SUPER, ""));
        }
        return List.copyOf(ids);
    }

    boolean matches(String entry, String identity) {
        return identity.equals("super") || identity.equals(entry) || entry.equals(wildcardName);
    }

    boolean isValid(String id) {
        return id.indexOf('@') < 0 || PRINCIPAL.matcher(id).matches();
    }

    /// Omits the passwords.
    @Override
    public String toString() {
        return "Sasl[users=" + (users == null ? "none" : users.keySet()) + "]";
    }
}
