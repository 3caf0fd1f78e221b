package dev.ensemble.server.model;

import java.util.List;

/// A change that triggers watches.
///
/// @param acl of the znode that the event is about, after this change, or before it for a deletion.
///   Clients only get events of znodes that they may read
public record WatchEvent(Type type, String path, List<Acl> acl) {
    /// Types of events, with ZooKeeper's numbers.
    public enum Type {
        NODE_CREATED(1),
        NODE_DELETED(2),
        NODE_DATA_CHANGED(3),
        NODE_CHILDREN_CHANGED(4);

        private final int number;

        Type(int number) {
            this.number = number;
        }

        /// Returns the number in ZooKeeper's protocol.
        public int number() {
            return number;
        }
    }
}
