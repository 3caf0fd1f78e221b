package dev.ensemble.server.auth.kerberos;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

/// Remembers the most recent authenticators, so that a recorded login cannot be replayed.
///
/// It replaces the JDK's cache, which keeps every login of the last five minutes, however many one
/// client makes. Older authenticators fail the JDK's clock skew check. Thread-safe.
final class ReplayCache {
    /// 512 KiB, which covers five minutes at 200 logins a second.
    static final int CAPACITY = 1 << 16;

    private static final String JDK_CACHE = "sun.security.krb5.rcache";

    private final long[] fingerprints;
    private int next;

    ReplayCache(int capacity) {
        this.fingerprints = new long[capacity];
    }

    /// Disables the JDK's cache unless the user has configured one. Must be called before the first
    /// login.
    static void replaceJdkCache() {
        System.getProperties().putIfAbsent(JDK_CACHE, "none");
    }

    /// Returns false if the authenticator was added before.
    boolean add(ByteBuffer authenticator) {
        try {
            var digest = MessageDigest.getInstance("SHA-256");
            digest.update(authenticator.duplicate());
            return add(ByteBuffer.wrap(digest.digest()).getLong());
        } catch (NoSuchAlgorithmException e) {
            throw new AssertionError("every JDK has SHA-256", e);
        }
    }

    private synchronized boolean add(long fingerprint) {
        for (long known : fingerprints) {
            if (known == fingerprint) {
                return false;
            }
        }
        fingerprints[next] = fingerprint;
        next = (next + 1) % fingerprints.length;
        return true;
    }
}
