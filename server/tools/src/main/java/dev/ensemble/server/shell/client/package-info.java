/// A small ZooKeeper client for Ensemble's own tools, over blocking sockets. Its session survives a
/// lost connection and moves to another member. Start with [Client].
@NullMarked
package dev.ensemble.server.shell.client;

import org.jspecify.annotations.NullMarked;
