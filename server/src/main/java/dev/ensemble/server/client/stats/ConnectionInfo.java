package dev.ensemble.server.client.stats;

import java.net.InetSocketAddress;

/// State of one client connection at one moment, as `cons` and the admin command `connections` show
/// it.
///
/// @param secure whether the connection uses TLS
/// @param interest ZooKeeper's interest ops: 1 while the connection is read, 4 while output waits,
///   5 for both, 0 for neither
/// @param queued pending requests
/// @param session 0 before the session exists; the fields below have no meaning then
/// @param lastOperation four letters, as ZooKeeper abbreviates it
/// @param lastXid -1 before the first request
/// @param lastResponseMillis wall clock
public record ConnectionInfo(
        InetSocketAddress remote,
        boolean secure,
        int interest,
        int queued,
        long received,
        long sent,
        long session,
        String lastOperation,
        long establishedMillis,
        int timeoutMillis,
        int lastXid,
        long lastZxid,
        long lastResponseMillis,
        long lastLatencyMillis,
        long minLatencyMillis,
        long avgLatencyMillis,
        long maxLatencyMillis) {

    /// {@return the line for `stat`, or with `all` the longer line for `cons`}
    public String line(boolean all) {
        var text = new StringBuilder(" ").append(remote);
        text.append('[').append(Integer.toHexString(interest)).append("](queued=").append(queued);
        text.append(",recved=").append(received).append(",sent=").append(sent);
        if (all && session != 0) {
            text.append(",sid=0x").append(Long.toHexString(session));
            text.append(",lop=").append(lastOperation);
            text.append(",est=").append(establishedMillis).append(",to=").append(timeoutMillis);
            if (lastXid >= 0) {
                text.append(",lcxid=0x").append(Integer.toHexString(lastXid));
            }
            text.append(",lzxid=0x").append(Long.toHexString(lastZxid));
            text.append(",lresp=").append(lastResponseMillis);
            text.append(",llat=").append(lastLatencyMillis);
            text.append(",minlat=").append(minLatencyMillis);
            text.append(",avglat=").append(avgLatencyMillis);
            text.append(",maxlat=").append(maxLatencyMillis);
        }
        return text.append(')').toString();
    }
}
