/// `ensemble migrate`: replaces the ZooKeeper server of this host in place, together with the same
/// command on the other hosts, and rolls that back.
///
/// Start with [dev.ensemble.server.migrate.Migration]. [dev.ensemble.server.migrate.CutRule]
/// explains why no write is lost.
@NullMarked
package dev.ensemble.server.migrate;

import org.jspecify.annotations.NullMarked;
