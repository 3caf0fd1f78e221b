/// Authentication of clients, and the check of their permissions against ACLs, by scheme.
///
/// Imports `model`, `auth.kerberos`, Netty's parser for addresses and Java's SASL. Start with
/// [AuthSchemes].
@NullMarked
package dev.ensemble.server.auth;

import org.jspecify.annotations.NullMarked;
