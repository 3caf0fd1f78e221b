/// The admin port: routing, authentication, and the handlers of most routes. Start with [Router],
/// then [MemberRoutes].
@NullMarked
package dev.ensemble.server.admin;

import org.jspecify.annotations.NullMarked;
