/// Live migration: a mirror follows a running ZooKeeper ensemble, serves its clients and replaces
/// it at the cutover. Start with [MirrorNode].
@NullMarked
package dev.ensemble.server.mirror;

import org.jspecify.annotations.NullMarked;
