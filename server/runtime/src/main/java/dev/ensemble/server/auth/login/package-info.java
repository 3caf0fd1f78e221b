/// SASL on the connecting side, for `ensemble cli` and for a mirror: DIGEST-MD5 and Kerberos.
///
/// Imports `auth.kerberos`. Start with [SaslLogin].
@NullMarked
package dev.ensemble.server.auth.login;

import org.jspecify.annotations.NullMarked;
