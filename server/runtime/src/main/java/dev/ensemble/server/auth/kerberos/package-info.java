/// Kerberos (GSSAPI) on the accepting side: keytabs, tickets, and ZooKeeper's rules that turn a
/// principal into an identity. The cryptography is the JDK's.
///
/// Imports `files`. Start with [KerberosAcceptor].
@NullMarked
package dev.ensemble.server.auth.kerberos;

import org.jspecify.annotations.NullMarked;
