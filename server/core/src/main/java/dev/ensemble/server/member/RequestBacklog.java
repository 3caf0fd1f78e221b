package dev.ensemble.server.member;

import dev.ensemble.server.model.Payload;
import dev.ensemble.server.tree.AppliedTxn;
import dev.ensemble.server.tree.Tree;

import java.util.ArrayDeque;

/// Queues requests that must wait before they are proposed or forwarded: during a leadership
/// transfer, and while too many bytes are in flight (safety rule 17). Their order is preserved.
///
/// On a leader, proposals are in flight until they commit; each one holds a version of the tree. On
/// a learner, forwarded writes are in flight until their transactions arrive. That limit bounds the
/// backlog of the leader, which cannot stop reading a link that also carries the acks.
///
/// A role change empties the backlog, and the origins send their requests to the next leader.
///
/// Owned by the peer thread, a part of [Member].
final class RequestBacklog {
    /// Heap that a proposal uses besides its bytes and its version of the tree.
    private static final int PROPOSAL_BYTES = 512;

    /// Heap for each watch event of a proposal, with its share of the decoded operation and the
    /// result. In a `multi` of small operations these are far larger than the encoded bytes.
    private static final int EVENT_BYTES = 160;

    /// @param id zxid of a proposal, or sequence number of a forwarded write
    private record InFlight(long id, long bytes) {}

    private final MemberState state;
    private final MemoryLimits limits;
    private final ArrayDeque<Runnable> queued = new ArrayDeque<>();
    private final ArrayDeque<InFlight> inFlight = new ArrayDeque<>();
    private long inFlightBytes;

    /// Whether the requests in flight are proposals of this member.
    private boolean proposing;

    /// Whether the oldest queued request is being handled.
    private boolean running;

    RequestBacklog(MemberState state, MemoryLimits limits) {
        this.state = state;
        this.limits = limits;
    }

    /// Returns whether a new request must wait. This stays true until all queued requests have been
    /// handled, which preserves their order.
    boolean mustWait() {
        return !running && (!queued.isEmpty() || isBlocked());
    }

    private boolean isBlocked() {
        return state.peer.isTransferring()
                || inFlightBytes >= (proposing ? limits.outlookBytes() : limits.forwardedBytes());
    }

    /// Queues a request. One that is requeued while it is being handled keeps its place.
    void add(Runnable request) {
        if (running) {
            queued.addFirst(request);
        } else {
            queued.addLast(request);
        }
    }

    /// Queues a request from another member. It is dropped if that member resynchronizes meanwhile,
    /// since the member then resubmits it, and it would be executed twice.
    void add(int from, Runnable request) {
        long syncNumber = state.peer.syncNumberOf(from);
        add(() -> {
            if (state.peer.syncNumberOf(from) == syncNumber) {
                request.run();
            }
        });
    }

    /// Counts a proposal. Its content is in the heap twice, encoded and decoded.
    ///
    /// @param outlook the version before the proposal
    void proposed(Tree outlook, AppliedTxn applied, Payload payload) {
        long superseded = applied.tree().supersededBytes() - outlook.supersededBytes();
        proposing = true;
        long content = 2L * payload.bytes().length + (long) EVENT_BYTES * applied.events().size();
        count(applied.zxid(), PROPOSAL_BYTES + content + superseded);
    }

    void forwarded(long sequence, long bytes) {
        proposing = false;
        count(sequence, bytes);
    }

    private void count(long id, long bytes) {
        inFlight.addLast(new InFlight(id, bytes));
        inFlightBytes += bytes;
    }

    /// Releases what a committed transaction had in flight.
    void committed(AppliedTxn applied) {
        if (!proposing && !state.isOwn(applied.header())) {
            return;
        }
        long id = proposing ? applied.zxid() : applied.header().sequence();
        while (!inFlight.isEmpty() && inFlight.getFirst().id() <= id) {
            inFlightBytes -= inFlight.removeFirst().bytes();
        }
    }

    /// Handles queued requests until one must wait. Returns whether it handled any.
    boolean runDue() {
        boolean ranAny = false;
        while (!queued.isEmpty() && !isBlocked() && state.peer.isInSync()) {
            running = true;
            queued.removeFirst().run();
            running = false;
            ranAny = true;
        }
        return ranAny;
    }

    long inFlightBytes() {
        return inFlightBytes;
    }

    void clear() {
        queued.clear();
        inFlight.clear();
        inFlightBytes = 0;
    }
}
