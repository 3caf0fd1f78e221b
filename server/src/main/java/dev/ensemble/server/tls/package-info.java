/// TLS for clients, members and the admin port: key and trust stores and their reload, telling TLS
/// from plaintext by the first byte, and checking which member a certificate belongs to.
///
/// Imports Netty and Java's security classes. Start with [Tls]. `docs/tls.md` describes all
/// configuration keys.
@NullMarked
package dev.ensemble.server.tls;

import org.jspecify.annotations.NullMarked;
