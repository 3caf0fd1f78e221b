/// Runs a server in place of the official `zookeeper` image or Bitnami's: their environment
/// variables become a `zoo.cfg`. Start with [ImageConfig].
@NullMarked
package dev.ensemble.server.container;

import org.jspecify.annotations.NullMarked;
