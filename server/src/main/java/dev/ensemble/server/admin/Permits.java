package dev.ensemble.server.admin;

import dev.ensemble.server.admin.query.QueryFailure;
import dev.ensemble.server.config.Config;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/// The short-lived secrets that open the console on this member. Only their hashes are kept, and
/// only in memory. Owned by the admin server's thread.
///
/// The secret travels in a link, which terminals and browsers remember. So the page exchanges it
/// for a new one, after which the link is worthless.
final class Permits {
    static final int MAX_PERMITS = 256;

    /// @param linkHash hash of the secret as it was issued, by which its issuer renews the permit
    /// @param secretHash hash of the secret that is valid now
    record Permit(String linkHash, String secretHash, boolean mayWrite, long expiryNanos) {}

    private final LongSupplier nanoClock;
    private final List<Permit> permits = new ArrayList<>();

    Permits(LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
    }

    /// Issues a permit, or renews the one with this hash.
    ///
    /// @return whether the permit existed
    boolean issue(String linkHash, int seconds, boolean mayWrite) {
        removeExpired();
        Permit old =
                permits.stream()
                        .filter(permit -> permit.linkHash().equals(linkHash))
                        .findAny()
                        .orElse(null);
        if (old != null) {
            permits.remove(old);
        } else if (permits.size() >= MAX_PERMITS) {
            throw new QueryFailure(429, "too many permits: " + MAX_PERMITS + " are still valid");
        }
        long expiryNanos = nanoClock.getAsLong() + TimeUnit.SECONDS.toNanos(seconds);
        String secretHash = old == null ? linkHash : old.secretHash();
        permits.add(new Permit(linkHash, secretHash, mayWrite, expiryNanos));
        return old != null;
    }

    /// Returns the valid permit with this secret, or null. The time that a comparison of hashes
    /// takes reveals nothing about a secret.
    @Nullable Permit find(String secret) {
        removeExpired();
        String hash = Config.sha256(secret);
        return permits.stream()
                .filter(permit -> permit.secretHash().equals(hash))
                .findAny()
                .orElse(null);
    }

    /// Replaces the secret of a link, once.
    ///
    /// @return the new secret; null if the link has expired or was used before
    @Nullable String exchange(String linkSecret) {
        Permit permit = find(linkSecret);
        if (permit == null || !permit.secretHash().equals(permit.linkHash())) {
            return null;
        }
        String secret = AdminToken.newSecret();
        permits.remove(permit);
        permits.add(
                new Permit(
                        permit.linkHash(),
                        Config.sha256(secret),
                        permit.mayWrite(),
                        permit.expiryNanos()));
        return secret;
    }

    private void removeExpired() {
        long nowNanos = nanoClock.getAsLong();
        permits.removeIf(permit -> nowNanos - permit.expiryNanos() >= 0);
    }
}
