/// Runs queries on a member's history in bounded memory: what changed and who changed it
/// ([ChangeLog]), what the znodes were at a zxid ([PastZnodes]), and what an undo must do ([Undo]).
/// Independent of HTTP and of the caller's identity.
@NullMarked
package dev.ensemble.server.history;

import org.jspecify.annotations.NullMarked;
