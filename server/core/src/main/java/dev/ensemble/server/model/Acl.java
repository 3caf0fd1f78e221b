package dev.ensemble.server.model;

import org.jspecify.annotations.Nullable;

import java.util.List;

/// One entry of an access control list. Entries only grant permissions: none can take away what
/// another one grants.
///
/// @param perms bits of [#READ], [#WRITE], [#CREATE], [#DELETE], [#ADMIN]; other bits are stored
///   and have no effect
public record Acl(int perms, Id id) {
    public static final int READ = 1;
    public static final int WRITE = 2;
    public static final int CREATE = 4;
    public static final int DELETE = 8;
    public static final int ADMIN = 16;
    public static final int ALL = 31;

    /// `world:anyone` with every permission (`OPEN_ACL_UNSAFE` in ZooKeeper).
    public static final List<Acl> OPEN = List.of(new Acl(ALL, Id.ANYONE));

    /// `world:anyone` with the permission to read (`READ_ACL_UNSAFE` in ZooKeeper).
    public static final List<Acl> READ_ONLY = List.of(new Acl(READ, Id.ANYONE));

    /// Returns the permissions as ZooKeeper prints them, such as `cdrwa`.
    public String letters() {
        var text = new StringBuilder();
        for (int perm : new int[] {CREATE, DELETE, READ, WRITE, ADMIN}) {
            if ((perms & perm) != 0) {
                text.append("rwcda".charAt(Integer.numberOfTrailingZeros(perm)));
            }
        }
        return text.toString();
    }

    // Implemented explicitly for the same reason as in [Id].
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Acl that && perms == that.perms && id.equals(that.id);
    }

    @Override
    public int hashCode() {
        return 31 * perms + id.hashCode();
    }
}
