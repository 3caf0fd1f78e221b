/// Connections between members. Start with [Links]. [LinkConnection] is one connection and
/// [LinkCodec] the format of its messages. [SnapshotSender] and [SnapshotFetch] copy a tree to a
/// learner.
@NullMarked
package dev.ensemble.server.link;

import org.jspecify.annotations.NullMarked;
