package dev.ensemble.server.client;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/// Logs why the server closes client connections, at most once per address and minute. The next
/// line for an address reports how many lines were suppressed.
///
/// Thread-safe.
final class CloseLog {
    private static final Logger LOG = LoggerFactory.getLogger(CloseLog.class);

    private static final long INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

    /// Number of addresses that get their own line each minute. All others share one line.
    private static final int MAX_ADDRESSES = 1000;

    private static final class Logged {
        final long atNanos;
        int unlogged;

        Logged(long atNanos) {
            this.atNanos = atNanos;
        }
    }

    private final LongSupplier nanoClock;

    /// Ordered by the time of the last line, oldest first.
    private final Map<InetAddress, Logged> byAddress = new LinkedHashMap<>();

    private Logged overflow;

    CloseLog(LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
        this.overflow = new Logged(nanoClock.getAsLong() - INTERVAL_NANOS);
    }

    /// @param session 0 if the connection has none
    void log(InetSocketAddress client, long session, CloseReason reason) {
        int unlogged = takeLine(client.getAddress());
        if (unlogged < 0) {
            return;
        }
        var line = LOG.atInfo().addKeyValue("client", client).addKeyValue("reason", reason.text());
        if (reason.key() != null) {
            line = line.addKeyValue(reason.key(), reason.limit());
        }
        if (session != 0) {
            line = line.addKeyValue("session", "0x" + Long.toHexString(session));
        }
        if (unlogged > 0) {
            line = line.addKeyValue("unlogged", unlogged);
        }
        line.log("closing a client connection");
    }

    /// Returns the number of lines suppressed since the last one; -1 if this line is suppressed
    /// too.
    synchronized int takeLine(InetAddress address) {
        long now = nanoClock.getAsLong();
        Logged last = byAddress.get(address);
        if (last != null && now - last.atNanos < INTERVAL_NANOS) {
            last.unlogged++;
            return -1;
        }
        byAddress.remove(address);
        forget(now);
        if (byAddress.size() < MAX_ADDRESSES) {
            byAddress.put(address, new Logged(now));
            return last == null ? 0 : last.unlogged;
        }
        if (now - overflow.atNanos < INTERVAL_NANOS) {
            overflow.unlogged++;
            return -1;
        }
        int unlogged = overflow.unlogged;
        overflow = new Logged(now);
        return unlogged;
    }

    /// Removes old entries. They are kept for an extra minute, so that their suppressed count
    /// appears in the next line.
    private void forget(long now) {
        Iterator<Logged> oldest = byAddress.values().iterator();
        while (oldest.hasNext()) {
            Logged next = oldest.next();
            if (now - next.atNanos < 2 * INTERVAL_NANOS) {
                return;
            }
            oldest.remove();
        }
    }

    /// Returns the number of tracked addresses.
    synchronized int size() {
        return byAddress.size();
    }
}
