/// When a transaction is committed. Pure code. Start with [Acks], the rule itself; [EarlyCommit]
/// lets a follower apply that rule without waiting for its leader.
@NullMarked
package dev.ensemble.server.zab.commit;

import org.jspecify.annotations.NullMarked;
