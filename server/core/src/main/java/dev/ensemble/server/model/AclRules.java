package dev.ensemble.server.model;

import java.util.List;

/// Rules of the authentication schemes for ACLs. The package `auth` implements this interface, so
/// that the pure packages need not know the schemes.
///
/// Every member must return the same results, since any voter may become the leader.
public interface AclRules {
    /// Rules for tests and simulations: every operation is permitted, and no identity counts as
    /// authenticated.
    AclRules PERMIT_ALL =
            new AclRules() {
                @Override
                public boolean permits(List<Acl> acl, int perm, List<Id> identities) {
                    return true;
                }

                @Override
                public boolean isValid(Id id) {
                    return true;
                }

                @Override
                public boolean isAuthenticated(Id identity) {
                    return false;
                }
            };

    /// Returns whether a list grants a permission to a connection.
    ///
    /// @param acl the znode's list; an empty one grants everything
    /// @param perm one permission bit, or several of which one suffices
    /// @param identities all identities of the connection
    boolean permits(List<Acl> acl, int perm, List<Id> identities);

    /// Returns whether an ACL entry may name this id: its scheme exists and accepts the id.
    ///
    /// Never called for the scheme `auth`, which is replaced by the client's own identities first
    /// (see [#isAuthenticated]).
    boolean isValid(Id id);

    /// Returns whether an identity was proven by credentials. An ACL entry of the scheme `auth`
    /// stands for all such identities of the client.
    boolean isAuthenticated(Id identity);
}
