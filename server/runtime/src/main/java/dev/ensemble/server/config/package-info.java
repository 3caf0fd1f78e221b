/// Configuration of a member and of clients: reads `zoo.cfg` and reports what is wrong in it. Start
/// with [DeclaredKeys], which declares every key, and [ConfigParser], which builds a [Config] from
/// them. Opens no port and starts no thread.
@NullMarked
package dev.ensemble.server.config;

import org.jspecify.annotations.NullMarked;
