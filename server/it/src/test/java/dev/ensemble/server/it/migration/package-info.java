/// Tests of migrations from real ZooKeeper servers. Start with [MirrorProcess].
@NullMarked
package dev.ensemble.server.it.migration;

import org.jspecify.annotations.NullMarked;
