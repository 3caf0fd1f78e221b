package dev.ensemble.server.client;

import dev.ensemble.server.client.ClientConnection.Phase;
import dev.ensemble.server.client.budget.Use;
import dev.ensemble.server.client.io.FrameDecoder;
import dev.ensemble.server.client.io.OutputBuffer;

import io.netty.channel.ChannelConfig;

/// Decides whether a connection is read, whether its next frame is handled, and whether its reads
/// are answered. The limits only report their state; no other class pauses or resumes a socket.
///
/// Owned by the connection's I/O thread.
final class ReadGate {
    private final ClientConnection connection;
    private final ChannelConfig socket;
    private final FrameDecoder decoder;
    private final OutputBuffer output;
    private final RequestBudget budget;

    ReadGate(
            ClientConnection connection,
            ChannelConfig socket,
            FrameDecoder decoder,
            OutputBuffer output,
            RequestBudget budget) {
        this.connection = connection;
        this.socket = socket;
        this.decoder = decoder;
        this.output = output;
        this.budget = budget;
    }

    boolean isReading() {
        return socket.isAutoRead();
    }

    boolean acceptsFrame() {
        return hasRoom() && hasShare();
    }

    boolean canAnswerReads() {
        return output.isWritable()
                && !connection.account.isWaiting(Use.REPLY)
                && connection.admission.hasShareLeft();
    }

    private boolean hasRoom() {
        RequestQueue requests = connection.requests;
        boolean hasRoom =
                switch (connection.phase()) {
                    case NEW -> true;
                    case OPEN ->
                            !connection.isCloseRequested()
                                    && !requests.isFull()
                                    && (requests.isEmpty() || !budget.isFull());
                    case COMMAND, CONNECTING, CLOSING, CLOSED -> false;
                };
        return hasRoom
                && !decoder.isWaitingForMemory()
                && connection.drainStage() != DrainStage.NO_REQUESTS;
    }

    private boolean hasShare() {
        return connection.admission.hasShareLeft() && !isWindowFull();
    }

    /// Writes queued behind reads that wait for the client cause no load yet, and the client may be
    /// unable to read until it has sent them.
    boolean isWindowFull() {
        return budget.exceedsWindow(connection.requests.writeWeight())
                && !connection.requests.waitsForClient();
    }

    /// Returns whether frames are waiting for the tenant's limits or for heap. That must not delay
    /// the pings among them.
    boolean mayPingsOvertake() {
        return (connection.admission.waitsForLimit() || connection.account.waitsForHeap())
                && connection.phase() == Phase.OPEN
                && !connection.isCloseRequested()
                && output.isWritable();
    }

    /// Returns whether a ping that was decoded in normal order may overtake the pending requests.
    boolean mayDecodedPingOvertake() {
        return !connection.requests.isEmpty()
                && (connection.admission.hasWaitedForLimit() || connection.account.waitsForHeap())
                && output.isWritable();
    }

    /// Pauses reading immediately if a frame has to wait, because Netty would otherwise keep
    /// reading until the end of the turn. Returns whether it paused.
    boolean pauseIfBlocked() {
        boolean isBlocked = decoder.hasInput() && !acceptsFrame();
        if (isBlocked) {
            socket.setAutoRead(false);
        }
        return isBlocked;
    }

    /// Handles the frames that may continue now, then pauses or resumes the socket.
    void update() {
        if (decoder.hasInput() && acceptsFrame()) {
            if (!isReading()) {
                connection.timeouts.heard();
            }
            decoder.decode();
        }
        boolean hasRoom = hasRoom();
        // A throttled connection is read until a request is waiting, so that a disconnect is
        // noticed.
        boolean read =
                connection.discardsInput() || (hasRoom && (!decoder.hasInput() || hasShare()));
        read |=
                mayPingsOvertake()
                        && connection.account.limits().mayReadAhead(decoder.unreadBytes());
        if (read != isReading()) {
            socket.setAutoRead(read);
            connection.timeouts.heard(); // The client could not be heard during the pause.
        }
        connection.timeouts.flushed();
        if (!hasRoom && budget.isFull() && connection.phase() == Phase.OPEN) {
            budget.waitForRoom(connection);
        }
    }
}
