package dev.ensemble.server.client.budget;

import dev.ensemble.server.memory.HeapLayout;

/// Keeps a connection's account in sync with the memory that its TLS handler holds.
///
/// Owned by the connection's I/O thread.
public final class TlsCharges {
    /// Heap of a TLS engine during a handshake, including a fragment of the longest message that it
    /// accepts. A connection to a TLS port is charged this much on admission.
    public static final int HANDSHAKE_BYTES = 64 << 10;

    private final MemoryAccount account;
    private int heapBytes = HANDSHAKE_BYTES;
    private int directBytes;

    public TlsCharges(MemoryAccount account) {
        this.account = account;
    }

    /// Charges the state after a read. That may close the connection.
    ///
    /// @param bufferedBytes direct memory of an incomplete record
    public void update(boolean isInHandshake, int bufferedBytes) {
        if (account.isOpen()) {
            set(isInHandshake ? HANDSHAKE_BYTES : HeapLayout.TLS_BYTES, bufferedBytes);
        }
    }

    /// The connection is closed, or has turned out to be plaintext.
    public void release() {
        set(0, 0);
    }

    private void set(int heap, int direct) {
        int moreHeap = heap - heapBytes;
        int moreDirect = direct - directBytes;
        heapBytes = heap;
        directBytes = direct;
        if (moreDirect > 0) {
            account.charge(Pool.DIRECT, moreDirect);
        } else if (moreDirect < 0) {
            account.release(Pool.DIRECT, -moreDirect);
        }
        if (moreHeap != 0) {
            account.chargeUntilClosed(moreHeap);
        }
    }
}
