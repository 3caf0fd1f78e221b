package dev.ensemble.server.tree.request;

import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.Request.CreateOp;
import dev.ensemble.server.tree.Owner;

import org.jspecify.annotations.Nullable;

/// Kind of znode that a create request makes, from its opcode and its flags (`CreateMode` in
/// ZooKeeper).
record CreateMode(CreateOp op, int flags) {
    private static final int EPHEMERAL = 1;
    private static final int SEQUENTIAL = 2;
    private static final int EPHEMERAL_SEQUENTIAL = 3;
    private static final int CONTAINER = 4;
    private static final int TTL = 5;
    private static final int SEQUENTIAL_TTL = 6;

    /// Returns the mode, or null if the flags are invalid.
    ///
    /// @param inMulti whether the request is part of a multi. There, ZooKeeper treats a createTTL
    ///   without a TTL flag as an ordinary create with these flags
    static @Nullable CreateMode of(Request.Create request, boolean inMulti) {
        int flags = request.flags();
        if (flags < 0 || flags > SEQUENTIAL_TTL) {
            return null;
        }
        boolean plain = inMulti && request.op() == CreateOp.TTL && flags <= CONTAINER;
        CreateOp taken = flags == CONTAINER ? CreateOp.CONTAINER : CreateOp.CREATE2;
        return new CreateMode(plain ? taken : request.op(), flags);
    }

    boolean isTtl() {
        return flags == TTL || flags == SEQUENTIAL_TTL;
    }

    /// Returns whether the ttl is valid: in range for a TTL znode, and absent for any other.
    boolean hasValidTtl(Request.Create request) {
        return op == CreateOp.TTL
                ? isTtl() && request.ttl() >= 1 && request.ttl() <= Owner.MAX_TTL_MILLIS
                : !isTtl();
    }

    boolean isSequential() {
        return flags == SEQUENTIAL || flags == EPHEMERAL_SEQUENTIAL || flags == SEQUENTIAL_TTL;
    }

    /// Returns the owner to store, see [Owner].
    ///
    /// The opcode takes precedence: the container opcode creates a container regardless of the
    /// flags.
    long owner(long session, long ttlMillis) {
        return switch (op) {
            case CONTAINER -> Owner.CONTAINER;
            case TTL -> Owner.ofTtl(ttlMillis);
            case CREATE, CREATE2 -> isEphemeral() ? session : Owner.NONE;
        };
    }

    boolean isEphemeral() {
        return (op == CreateOp.CREATE || op == CreateOp.CREATE2)
                && (flags == EPHEMERAL || flags == EPHEMERAL_SEQUENTIAL);
    }
}
