/// The tenants of a shared ensemble: their identities, their limits, and an index of them. Pure
/// code. Start with [Tenant].
@NullMarked
package dev.ensemble.server.tree.tenant;

import org.jspecify.annotations.NullMarked;
