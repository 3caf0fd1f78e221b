package dev.ensemble.server.tree;

/// Secret key for hashing the names of znodes: 128 random bits, made anew by each process.
///
/// Clients choose the names. If they could guess the key, they could choose many names with the
/// same hash and make lookups slow. All trees of one process must use the same key; other members
/// use their own.
public record HashKey(long first, long second) {
    /// A public key for tests and simulations. A server must not use it.
    public static final HashKey KNOWN = new HashKey(0x656e73656d626c65L, 0x6b6e6f776e6b6579L);

    /// Returns the SipHash of `bytes[from, to)`. Each seed selects another function.
    public long hash(long seed, byte[] bytes, int from, int to) {
        return SipHash.hash(first ^ seed, second, bytes, from, to);
    }

    @Override
    public String toString() {
        return "HashKey";
    }
}
