package dev.ensemble.server.client.stats;

import java.net.InetSocketAddress;

/// State of one client connection at one moment, as `cons` and the admin command `connections` show
/// it.
///
/// @param secure whether the connection uses TLS
/// @param interest ZooKeeper's interest ops: 1 while the connection is read, 4 while output waits,
///   5 for both, 0 for neither
/// @param queued pending requests
/// @param session 0 before the session exists
public record ConnectionInfo(
        InetSocketAddress remote,
        boolean secure,
        int interest,
        int queued,
        long session,
        int timeoutMillis,
        Totals totals,
        LastRequest last) {

    /// Packets, and latencies in milliseconds.
    public record Totals(
            long establishedMillis,
            long received,
            long sent,
            long minLatency,
            long avgLatency,
            long maxLatency) {}

    /// @param operation ZooKeeper's four-letter abbreviation
    /// @param xid -1 before the first request
    /// @param responseMillis wall-clock time
    public record LastRequest(
            String operation, int xid, long zxid, long responseMillis, long latencyMillis) {}

    /// Returns the line for `stat`, or with `all` the longer line for `cons`.
    public String line(boolean all) {
        var text = new StringBuilder(" ").append(remote);
        text.append('[').append(Integer.toHexString(interest)).append("](queued=").append(queued);
        text.append(",recved=").append(totals.received).append(",sent=").append(totals.sent);
        if (all && session != 0) {
            text.append(",sid=0x").append(Long.toHexString(session));
            text.append(",lop=").append(last.operation);
            text.append(",est=")
                    .append(totals.establishedMillis)
                    .append(",to=")
                    .append(timeoutMillis);
            if (last.xid >= 0) {
                text.append(",lcxid=0x").append(Integer.toHexString(last.xid));
            }
            text.append(",lzxid=0x").append(Long.toHexString(last.zxid));
            text.append(",lresp=").append(last.responseMillis);
            text.append(",llat=").append(last.latencyMillis);
            text.append(",minlat=").append(totals.minLatency);
            text.append(",avglat=").append(totals.avgLatency);
            text.append(",maxlat=").append(totals.maxLatency);
        }
        return text.append(')').toString();
    }
}
