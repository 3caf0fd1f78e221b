/// One test for every behavior of ZooKeeper that clients can see. The number in a test's name is
/// the one in `behaviors.txt` (among the test resources): `b45` is behavior 45.
///
/// Tests of a single server also run against ZooKeeper itself, with `-Densemble.original=true`.
/// Start with [TestedServer].
@NullMarked
package dev.ensemble.server.behavior;

import org.jspecify.annotations.NullMarked;
