package dev.ensemble.server.auth.kerberos;

import java.nio.file.Path;

/// Settings for accepting clients' Kerberos tickets.
///
/// @param principal the member's own principal. The host `*` matches every host that the keytab has
///   for the service; a missing realm means the default realm
/// @param requiresDefaultRealm whether startup fails if there is no default realm
public record KerberosSettings(
        PrincipalName principal,
        Path keytab,
        NameRules names,
        Krb5Settings krb5,
        boolean requiresDefaultRealm) {}
