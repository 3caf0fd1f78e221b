package dev.ensemble.server.admin;

import dev.ensemble.server.admin.query.QueryFailure;
import dev.ensemble.server.config.Config;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/// The short-lived secrets that grant access to this member's console or backups. Only their hashes
/// are kept, and only in memory. Owned by the admin port's thread.
///
/// The console's secret is part of a link, which ends up in terminal and browser histories. So it
/// grants no access itself: it can only be exchanged, once, for a new secret.
final class Permits {
    static final int MAX_PERMITS = 256;

    enum Purpose {
        CONSOLE,
        BACKUP
    }

    /// @param issued its hash still identifies the permit for a renewal after the exchange
    /// @param exchangedHash hash of the secret that replaced the issued one; null before the
    ///   exchange
    record Permit(
            Purpose purpose,
            PermitRequest issued,
            @Nullable String exchangedHash,
            long expiryNanos) {
        /// Compares hashes, so the timing reveals nothing about a secret.
        boolean isOpenedBy(String hash) {
            return exchangedHash != null
                    ? exchangedHash.equals(hash)
                    : (purpose == Purpose.BACKUP || issued.reusable())
                            && issued.sha256().equals(hash);
        }
    }

    private final LongSupplier nanoClock;
    private final List<Permit> permits = new ArrayList<>();

    Permits(LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
    }

    /// Issues a permit, or renews the one with this hash. A backup permit replaces the previous
    /// one.
    ///
    /// @return whether the permit existed
    boolean issue(Purpose purpose, PermitRequest request) {
        Permit old = issuedWith(purpose, request.sha256());
        permits.removeIf(each ->
                each.equals(old) || (purpose == Purpose.BACKUP && each.purpose() == purpose));
        if (valid(purpose).count() >= MAX_PERMITS) {
            throw new QueryFailure(429, "too many permits: " + MAX_PERMITS + " are still valid");
        }
        long expiryNanos = nanoClock.getAsLong() + TimeUnit.SECONDS.toNanos(request.seconds());
        permits.add(
                new Permit(
                        purpose, request, old == null ? null : old.exchangedHash(), expiryNanos));
        return old != null;
    }

    /// Returns the permit for this secret, or null.
    @Nullable Permit find(Purpose purpose, @Nullable String secret) {
        String hash = secret == null ? "" : Config.sha256(secret);
        return valid(purpose).filter(each -> each.isOpenedBy(hash)).findAny().orElse(null);
    }

    /// Returns whether this secret can still be exchanged.
    boolean isUnusedLink(@Nullable String secret) {
        return unusedLink(secret) != null;
    }

    private @Nullable Permit unusedLink(@Nullable String secret) {
        Permit link = secret == null ? null : issuedWith(Purpose.CONSOLE, Config.sha256(secret));
        return link == null || link.exchangedHash() != null ? null : link;
    }

    /// Replaces the secret of a link, once.
    ///
    /// @return the new secret; null if the link has expired or was used before
    @Nullable String exchange(@Nullable String linkSecret) {
        Permit link = unusedLink(linkSecret);
        if (link == null) {
            return null;
        }
        String secret = AdminToken.newSecret();
        permits.remove(link);
        permits.add(
                new Permit(
                        link.purpose(), link.issued(), Config.sha256(secret), link.expiryNanos()));
        return secret;
    }

    private @Nullable Permit issuedWith(Purpose purpose, String hash) {
        return valid(purpose)
                .filter(each -> each.issued().sha256().equals(hash))
                .findAny()
                .orElse(null);
    }

    private Stream<Permit> valid(Purpose purpose) {
        long nowNanos = nanoClock.getAsLong();
        permits.removeIf(each -> nowNanos - each.expiryNanos() >= 0);
        return permits.stream().filter(each -> each.purpose() == purpose);
    }
}
