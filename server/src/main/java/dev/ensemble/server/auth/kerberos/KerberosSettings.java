package dev.ensemble.server.auth.kerberos;

import java.nio.file.Path;

/// How a member accepts Kerberos tickets of clients.
///
/// @param principal the member's own. The host `*` stands for every host that the keytab has for
///   the service; without a realm it is in the default realm
/// @param requiresDefaultRealm whether a missing default realm stops the start
public record KerberosSettings(
        PrincipalName principal,
        Path keytab,
        NameRules names,
        Krb5Settings krb5,
        boolean requiresDefaultRealm) {}
