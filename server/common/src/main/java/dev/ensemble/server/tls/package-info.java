/// TLS for clients, members and the admin port: loading and reloading key and trust stores,
/// distinguishing TLS from plaintext by the first byte, and checking which member a certificate
/// belongs to.
///
/// Imports Netty and Java's security classes. Start with [Tls]. `docs/tls.md` describes all
/// configuration keys.
@NullMarked
package dev.ensemble.server.tls;

import org.jspecify.annotations.NullMarked;
