/// ZooKeeper's peer protocol, from an observer's side. Start with [ObserverLink], which follows a
/// leader. [MirroredTree] applies what the leader sends.
@NullMarked
package dev.ensemble.server.zookeeper.quorum;

import org.jspecify.annotations.NullMarked;
