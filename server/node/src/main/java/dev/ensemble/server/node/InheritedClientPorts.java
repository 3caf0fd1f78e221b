package dev.ensemble.server.node;

import dev.ensemble.server.client.ClientServer;
import dev.ensemble.server.client.MemberInbox;
import dev.ensemble.server.client.stats.ServerInfo;
import dev.ensemble.server.tls.Tls;
import dev.ensemble.server.tree.Tree;

import org.jspecify.annotations.Nullable;

/// Client ports that this process opened before it became a member, as a mirror does. The member
/// takes them over with their connections.
public interface InheritedClientPorts extends AutoCloseable {
    /// Returns the certificates of the ports, or null without TLS.
    @Nullable Tls tls();

    /// Returns the member's initial tree if it is already in memory. Later calls return null, so
    /// that the tree is not retained here.
    @Nullable Tree takeSealed();

    ClientAuthentication authentication();

    ClientServer server();

    /// Passes pending and future requests to the member, whose inbox may hold them until it runs.
    ///
    /// @param tree the member's initial tree
    void redirectTo(MemberInbox member, ServerInfo status, Tree tree);

    @Override
    void close();
}
