package dev.ensemble.server.client.stats;

import dev.ensemble.server.wire.OpCode;

/// Packet counters and latencies of one connection, for `stat` and `cons`.
///
/// Owned by the connection's I/O thread.
public final class ConnectionCounts {
    private final long establishedMillis;
    private long received;
    private long sent;
    private String lastOperation = "NA";
    private int lastXid = -1;
    private long lastZxid = -1;
    private long lastResponseMillis;
    private long answered;
    private long lastLatency;
    private long totalLatency;
    private long minLatency = Long.MAX_VALUE;
    private long maxLatency;

    public ConnectionCounts(long establishedMillis) {
        this.establishedMillis = establishedMillis;
    }

    public long establishedMillis() {
        return establishedMillis;
    }

    public void received() {
        received++;
    }

    public void sent() {
        sent++;
    }

    public void request(int xid, int type) {
        lastXid = xid;
        lastOperation = name(type);
    }

    public void replied(long zxid) {
        lastZxid = zxid;
    }

    public void answered(long nanos, long wallMillis) {
        long millis = nanos / 1_000_000;
        answered++;
        lastLatency = millis;
        lastResponseMillis = wallMillis;
        totalLatency += millis;
        minLatency = Math.min(minLatency, millis);
        maxLatency = Math.max(maxLatency, millis);
    }

    public void reset() {
        received = 0;
        sent = 0;
        answered = 0;
        lastLatency = 0;
        totalLatency = 0;
        minLatency = Long.MAX_VALUE;
        maxLatency = 0;
        lastOperation = "NA";
        lastXid = -1;
        lastZxid = -1;
        lastResponseMillis = 0;
    }

    public ConnectionInfo.Totals totals() {
        long min = answered == 0 ? 0 : minLatency;
        long average = answered == 0 ? 0 : totalLatency / answered;
        return new ConnectionInfo.Totals(
                establishedMillis, received, sent, min, average, maxLatency);
    }

    public ConnectionInfo.LastRequest lastRequest() {
        return new ConnectionInfo.LastRequest(
                lastOperation, lastXid, lastZxid, lastResponseMillis, lastLatency);
    }

    private static String name(int type) {
        return switch (type) {
            case OpCode.CREATE, OpCode.CREATE2, OpCode.CREATE_CONTAINER, OpCode.CREATE_TTL ->
                    "CREA";
            case OpCode.DELETE -> "DELE";
            case OpCode.SET_DATA -> "SETD";
            case OpCode.SET_ACL -> "SETA";
            case OpCode.EXISTS -> "EXIS";
            case OpCode.GET_DATA -> "GETD";
            case OpCode.GET_ACL -> "GETA";
            case OpCode.GET_CHILDREN, OpCode.GET_CHILDREN2 -> "GETC";
            case OpCode.GET_ALL_CHILDREN_NUMBER -> "GETACN";
            case OpCode.GET_EPHEMERALS -> "GETE";
            case OpCode.SYNC -> "SYNC";
            case OpCode.MULTI -> "MULT";
            case OpCode.MULTI_READ -> "MLTR";
            case OpCode.PING -> "PING";
            case OpCode.CLOSE_SESSION -> "CLOS";
            case OpCode.RECONFIG -> "RECO";
            case OpCode.SET_WATCHES -> "SETW";
            case OpCode.SET_WATCHES2 -> "STW2";
            case OpCode.ADD_WATCH -> "ADDW";
            case OpCode.CHECK_WATCHES -> "CHKW";
            case OpCode.REMOVE_WATCHES -> "REMW";
            case OpCode.WHO_AM_I -> "HOMI";
            default -> "NA";
        };
    }
}
