/// Answers questions from a member's history, in bounded memory: what changed and who did it
/// ([ChangeLog]), what the znodes were at a zxid ([PastZnodes]), and what an undo must do ([Undo]).
/// Knows neither HTTP nor who asks.
@NullMarked
package dev.ensemble.server.history;

import org.jspecify.annotations.NullMarked;
