package dev.ensemble.server.auth;

import dev.ensemble.server.auth.kerberos.KerberosAcceptor;
import dev.ensemble.server.model.Id;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/// The scheme `sasl`: a client has the name that it has proved in a SASL exchange.
///
/// @param users passwords by user name, for DIGEST-MD5; null: that mechanism is off
/// @param superUsers names of superusers, who may do everything
/// @param wildcardName name that stands for every SASL user in an ACL; null for none
/// @param allowFailedClients whether a client that fails keeps its connection, without a name
/// @param kerberos null: that mechanism is off. Without any, the scheme is only valid in ACLs
public record SaslScheme(
        @Nullable Map<String, String> users,
        Set<String> superUsers,
        @Nullable String wildcardName,
        boolean allowFailedClients,
        @Nullable KerberosAcceptor kerberos) {
    static final String SCHEME = "sasl";

    /// `primary/instance@REALM`, as ZooKeeper's KerberosName reads it.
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

    /// Leaves out the passwords.
    @Override
    public String toString() {
        return "Sasl[users=" + (users == null ? "none" : users.keySet()) + "]";
    }
}
