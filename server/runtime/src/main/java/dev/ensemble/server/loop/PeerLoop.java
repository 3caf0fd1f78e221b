package dev.ensemble.server.loop;

import dev.ensemble.server.client.MemberInbox;
import dev.ensemble.server.link.Links;
import dev.ensemble.server.link.MemberLinks;
import dev.ensemble.server.link.SnapshotFetch;
import dev.ensemble.server.member.AdminAnswer;
import dev.ensemble.server.member.Input;
import dev.ensemble.server.member.InputCost;
import dev.ensemble.server.member.Member;
import dev.ensemble.server.member.Output;
import dev.ensemble.server.member.SessionDeadlines;
import dev.ensemble.server.metrics.Stalls;
import dev.ensemble.server.model.MemberIdentity;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.TxnResult;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.LearnerNeeds;
import dev.ensemble.server.store.LogWriter;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.zab.DiskOp;
import dev.ensemble.server.zab.Effect;
import dev.ensemble.server.zab.Event;
import dev.ensemble.server.zab.Hello;
import dev.ensemble.server.zab.Message;
import dev.ensemble.server.zab.Peer;
import dev.ensemble.server.zab.liveness.FailureDetector;
import dev.ensemble.server.zab.liveness.Liveness;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;

/// The loop around a [Member]: passes events to the member's protocol code and carries out what
/// that code decides.
///
/// Each turn handles everything that has arrived, as one batch. So as the load grows, more requests
/// share one wake-up, one handoff to the log and one flush of each link. A turn handles the
/// received events before the tick, so that a heartbeat that has already arrived counts as heard.
/// No step of a turn waits for a disk or a socket.
///
/// [LoopScheduler] decides which thread runs a turn, one at a time. "The member loop" and "the peer
/// thread" both mean the thread that runs the turn.
///
/// Start reading at [#turn].
public final class PeerLoop implements MemberInbox, Links.Receiver, LogWriter.Listener {
    /// The components that a turn calls.
    ///
    /// @param links [NoLinks] for a standalone server
    /// @param clients receives all outputs for clients, once per turn
    /// @param fetch opens the download of a snapshot from a leader; returns null if the leader's
    ///   address is unknown
    /// @param status receives a new [MemberStatus] several times a second
    /// @param distrust marks the data on disk as untrusted, so that the next start begins with an
    ///   empty disk
    /// @param fatal receives the error after which the process must stop
    public record Collaborators(
            MemberLinks links,
            LogWriter log,
            Consumer<List<Output>> clients,
            SnapshotSource fetch,
            Consumer<MemberStatus> status,
            Consumer<String> distrust,
            Consumer<Throwable> fatal) {}

    /// Creates the connection that downloads a snapshot from a leader.
    public interface SnapshotSource {
        @Nullable SnapshotFetch fetchFrom(int leader, long epoch, long zxid);
    }

    /// The state of this member is inconsistent. The process must stop: restarting is safe,
    /// continuing is not.
    static final class Halted extends RuntimeException {
        private static final long serialVersionUID = 1;

        Halted(String reason) {
            super(reason);
        }
    }

    private record UnstoredIdentity(long diskOperation, MemberIdentity identity) {}

    private static final Logger LOG = LoggerFactory.getLogger(PeerLoop.class);

    /// Number of waiting inputs at which links are no longer read.
    private static final int INBOX_PAUSE_AT = 16 << 10;

    /// Shortest time between two ticks.
    private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(25);

    /// Delay before retrying a tick that was postponed because the link thread was late.
    private static final long TICK_RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    /// Time between ticks while work is left over from the last one, such as many expired sessions.
    private static final long BUSY_TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    /// Longest time between two ticks of a member that is not idle, whatever the heartbeat
    /// interval: sessions must expire in time.
    static final long MAX_TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    private final LoopScheduler scheduler;
    private final Member member;
    private final LearnerNeeds learnerNeeds;
    private final SnapshotDownloads downloads;
    private final Checkpointer checkpointer;
    private final LearnerLogReads learnerLogReads;
    private final LongSupplier wallClock;
    private final FailureDetector.Timing heartbeatTiming;

    private record DeadlineRequest(
            SessionDeadlines deadlines,
            CompletableFuture<@Nullable SortedMap<Long, List<Long>>> answer) {}

    private final Queue<DeadlineRequest> deadlineRequests = new ConcurrentLinkedQueue<>();
    private final AtomicLong lastAdminRequestId = new AtomicLong();
    private final Map<Long, CompletableFuture<AdminAnswer>> adminRequests =
            new ConcurrentHashMap<>();

    private final RequestLimit requestLimit = new RequestLimit();

    private volatile Hello hello;

    private final AtomicLong turns = new AtomicLong();
    private @Nullable Collaborators collaborators;

    // The fields below belong to the thread that runs the turn.
    private final ArrayDeque<UnstoredIdentity> unstoredIdentities = new ArrayDeque<>();
    private final ArrayDeque<Output.AdminAnswered> unstoredAnswers = new ArrayDeque<>();

    private final RecentWarnings warnings = new RecentWarnings();
    private final SlowTurns slowTurns = new SlowTurns();
    private final MemberStatistics statistics;
    private final StatusPublisher statusPublisher;
    private List<Output> clientOutputs = new ArrayList<>();
    private long lastTickNanos;

    /// The member's idle limit, as last passed to the links. Any thread may read it.
    private volatile long idleLimitNanos;

    /// Whether role, leader, epoch, membership or service to clients have changed in this turn.
    private boolean isStatusOutdated;

    /// When a tick was postponed because the link thread had not run; 0 if none is postponed.
    private long postponedTickNanos;

    private long nowNanos;

    /// @param hello this member's hello at startup
    /// @param wallClock in ms since 1970
    /// @param heartbeatTiming the same settings as the links use
    public PeerLoop(
            Inbox<Input> inbox,
            Member member,
            Hello hello,
            LearnerNeeds learnerNeeds,
            SnapshotDownloads downloads,
            Checkpointer checkpointer,
            LearnerLogReads learnerLogReads,
            LongSupplier wallClock,
            FailureDetector.Timing heartbeatTiming,
            long nowNanos) {
        this.scheduler = new LoopScheduler(inbox, new Turns());
        this.member = member;
        this.hello = hello;
        this.learnerNeeds = learnerNeeds;
        this.downloads = downloads;
        this.checkpointer = checkpointer;
        this.learnerLogReads = learnerLogReads;
        this.wallClock = wallClock;
        this.heartbeatTiming = heartbeatTiming;

        this.nowNanos = nowNanos;
        this.lastTickNanos = nowNanos - TICK_NANOS; // The first tick is due at once.
        this.statistics = new MemberStatistics(nowNanos);
        this.statusPublisher = new StatusPublisher(member, statistics, warnings, nowNanos);
    }

    public static Inbox<Input> newInbox() {
        return new Inbox<>(INBOX_PAUSE_AT, InputCost::of);
    }

    public void start(Collaborators wiring) {
        collaborators = wiring;
        scheduler.start();
    }

    /// Stops the thread after a last turn, and waits for it.
    public void stop() throws InterruptedException {
        scheduler.stop();
    }

    /// Returns the committed tree. May be called only after the thread has exited.
    public Tree lastTree() {
        if (scheduler.isRunning()) {
            throw new IllegalStateException("the peer thread is still running");
        }
        return member.tree();
    }

    /// Returns this member's current hello. Any thread.
    public Hello hello() {
        return hello;
    }

    /// Returns whether the member has had nothing to write for a while. Any thread.
    public boolean isIdle() {
        return idleLimitNanos != 0;
    }

    public MemberStatistics statistics() {
        return statistics;
    }

    /// Returns the sessions by their monotonic expiry time; null unless this member is the leader.
    ///
    /// Any thread may call this method. The peer thread collects the sessions in steps, one per
    /// turn. The result completes on another thread, where slow processing is harmless.
    public CompletionStage<@Nullable SortedMap<Long, List<Long>>> sessionDeadlines() {
        var answer = new CompletableFuture<@Nullable SortedMap<Long, List<Long>>>();
        deadlineRequests.add(new DeadlineRequest(new SessionDeadlines(), answer));
        scheduler.submitLater(new Input.Wake());
        return answer;
    }

    // Input from other threads.

    @Override
    public void submit(List<Input> batch) {
        scheduler.submit(batch);
    }

    @Override
    public boolean isFull(int pending) {
        Collaborators parts = collaborators;
        return pending >= requestLimit.get() || (parts != null && parts.log().isFull());
    }

    @Override
    public boolean take(List<Event> events) {
        List<Input> inputs = new ArrayList<>(events.size());
        for (Event event : events) {
            inputs.add(new Input.PeerEvent(event));
        }
        return scheduler.submitFromLinks(inputs);
    }

    @Override
    public long runDueTurn() {
        return scheduler.runDueTurn();
    }

    /// Tells the other members that this one is about to stop. Any thread.
    public void beginDrain() {
        scheduler.submitLater(new Input.PeerEvent(new Event.Draining()));
    }

    /// Submits an admin request: a leadership transfer or a membership change. Any thread.
    ///
    /// @param input builds the input from the admin request id that its answer will carry
    public CompletionStage<AdminAnswer> submitChange(LongFunction<Input> input) {
        long requestId = lastAdminRequestId.incrementAndGet();
        var answer = new CompletableFuture<AdminAnswer>();
        adminRequests.put(requestId, answer);
        scheduler.submitLater(input.apply(requestId));
        return answer;
    }

    @Override
    public void persisted(long operationId) {
        Input input = new Input.PeerEvent(new Event.Persisted(operationId));
        if (collaborators().log().isIdle()) {
            scheduler.submit(List.of(input));
        } else {
            scheduler.submitLater(input);
        }
    }

    @Override
    public void requestFailed(String kind, Throwable cause) {
        scheduler.submitLater(new Input.RequestError(kind, cause));
    }

    @Override
    public void failed(Throwable cause) {
        collaborators().fatal().accept(cause);
    }

    @Override
    public long turns() {
        return turns.get();
    }

    private Collaborators collaborators() {
        if (collaborators == null) {
            throw new IllegalStateException("not started");
        }
        return collaborators;
    }

    // Turns.

    private void turn(Inbox.Batch<Input> batch, Collaborators parts) {
        if (batch.wasFull()) {
            parts.links().resume();
        }
        nowNanos = System.nanoTime();
        long wallMillis = wallClock.getAsLong();
        for (Input input : batch.items()) {
            step(input, wallMillis, parts);
        }
        // Tick in the same turn if a tick is due. A follower that hears from its leader then needs
        // no wake-up for ticks alone.
        if (nowNanos - lastTickNanos >= tickNanos()) {
            tick(wallMillis, parts);
        }
        endTurn(parts);
        long endedNanos = System.nanoTime();
        requestLimit.recordTurn(batch.items().size(), endedNanos - nowNanos);
        String report = slowTurns.report(batch.items(), nowNanos, endedNanos);
        statistics.longTurns(slowTurns.count());
        if (report != null) {
            LOG.warn("{}", report);
        }
        turns.incrementAndGet();
    }

    /// Passes the time to the member, unless the link thread has not run recently.
    ///
    /// After a pause of this process the link thread must first read what has arrived meanwhile,
    /// and measure the pause. Otherwise the member would mistake its own pause for the silence of
    /// others.
    private void tick(long wallMillis, Collaborators parts) {
        Liveness liveness = parts.links().liveness();
        postponedTickNanos = 0;
        long interval = heartbeatTiming.intervalNanos();
        if (nowNanos - liveness.atNanos()
                > Math.max(interval, liveness.idleIntervalNanos()) + interval / 2) {
            postponedTickNanos = nowNanos;
            return;
        }
        lastTickNanos = nowNanos;
        slowTurns.pausesMeasured(liveness.pausedNanos());
        step(new Input.PeerEvent(new Event.Tick(liveness)), wallMillis, parts);
    }

    /// Returns the recent slow turns. Thread-safe.
    public Stalls longTurns() {
        return slowTurns.longTurns;
    }

    /// Returns the recent periods in which this process did not run. Thread-safe.
    public Stalls processPauses() {
        return slowTurns.processPauses;
    }

    private long tickDueNanos() {
        if (postponedTickNanos != 0) {
            return postponedTickNanos + TICK_RETRY_NANOS;
        }
        if (hasMoreDue()) {
            return lastTickNanos + BUSY_TICK_NANOS;
        }
        long due = member.tickDueNanos();
        if (idleLimitNanos == 0 || !member.peer().isIdle()) {
            due = Math.min(due, lastTickNanos + MAX_TICK_NANOS);
        }
        return Math.max(due, lastTickNanos + TICK_NANOS);
    }

    private long tickNanos() {
        return hasMoreDue() ? BUSY_TICK_NANOS : TICK_NANOS;
    }

    private boolean hasMoreDue() {
        return member.hasMoreDue() || !deadlineRequests.isEmpty();
    }

    private void step(Input input, long wallMillis, Collaborators parts) {
        if (input instanceof Input.PeerEvent(Event event)) {
            beforeStep(event, parts);
        }
        LOG.atTrace().log("{}", input);
        List<Output> outputs = new ArrayList<>();
        member.step(input, nowNanos, wallMillis, outputs::add);
        for (Output output : outputs) {
            perform(output, parts);
        }
    }

    private void beforeStep(Event event, Collaborators parts) {
        parts.links().acknowledge(event);
        switch (event) {
            case Event.Received received -> statistics.received(received.message());
            case Event.Persisted(long operationId) -> {
                long starts = hello.starts();
                while (!unstoredIdentities.isEmpty()
                        && unstoredIdentities.peekFirst().diskOperation() <= operationId) {
                    hello = helloWith(unstoredIdentities.removeFirst().identity());
                }
                if (hello.starts() != starts) {
                    parts.links().announceStarts();
                }
            }
            default -> {}
        }
    }

    private Hello helloWith(MemberIdentity identity) {
        return new Hello(
                        hello.protocol(),
                        hello.ensembleIdFor(identity.ensembleId()),
                        identity.myid(),
                        identity.incarnation(),
                        identity.starts(),
                        identity.state(),
                        hello.bootstrapRecord())
                .withCapacity(hello.capacity())
                .withDeclaration(hello.declaration());
    }

    private void endTurn(Collaborators parts) {
        parts.links().flush();
        parts.log().endTurn();
        if (member.idleLimitNanos() != idleLimitNanos) {
            idleLimitNanos = member.idleLimitNanos();
            parts.links().setIdleLimit(idleLimitNanos);
        }
        // Before the replies, so that history and edits see every write that a client knows of.
        checkpointer.endTurn(member.tree(), member.peer().durableZxid(), nowNanos);
        if (!clientOutputs.isEmpty()) {
            List<Output> batch = clientOutputs;
            clientOutputs = new ArrayList<>();
            parts.clients().accept(batch);
        }
        DeadlineRequest request = deadlineRequests.peek();
        if (request != null && request.deadlines().step(member)) {
            deadlineRequests.remove();
            request.answer().completeAsync(request.deadlines()::sessions);
        }
        // This comes after the messages to other members, since an election may be waiting for
        // them, and before the reply to an admin request, whose sender may ask for the status next.
        if (isStatusOutdated || statusPublisher.isDue(nowNanos)) {
            isStatusOutdated = false;
            refreshStatus(parts);
        }
        answerStoredChanges();
    }

    // Outputs of the member.

    private void perform(Output output, Collaborators parts) {
        LOG.atTrace().log("{}", output);
        switch (output) {
            case Output.PeerEffect(Effect.External effect) -> perform(effect, parts);
            case Output.Published published -> {
                statistics.committed(published.applied().zxid(), nowNanos);
                isStatusOutdated |= published.applied().result() instanceof TxnResult.Configured;
                clientOutputs.add(published);
            }
            case Output.TreeReplaced(Tree tree) -> {
                checkpointer.replaced(tree);
                downloads.installed();
                isStatusOutdated = true; // The last status still holds the old tree.
                clientOutputs.add(output);
            }
            case Output.Serving(boolean now) -> {
                statistics.servingChanged(now, statusPublisher.isLeader(), nowNanos);
                isStatusOutdated = true;
                clientOutputs.add(output);
            }
            case Output.ConnectRejected _,
                    Output.LocalSessionAttached _,
                    Output.LocalSessionClosed _,
                    Output.SystemError _,
                    Output.Synced _,
                    Output.Close _,
                    Output.LeasesNeeded _,
                    Output.ReportConfirmed _,
                    Output.ReadOnly _ ->
                    clientOutputs.add(output);
            case Output.RequestError(String kind, Throwable cause) -> {
                statistics.requestFailed();
                warnings.addRequestError(kind, cause, nowNanos);
            }
            case Output.AdminAnswered answered -> unstoredAnswers.addLast(answered);
        }
    }

    /// Replies to a membership change only once the new configuration is in the checkpoint (see
    /// [Checkpointer]). After the reply, an administrator may stop the removed voters permanently.
    private void answerStoredChanges() {
        while (!unstoredAnswers.isEmpty() && isStored(unstoredAnswers.getFirst().answer())) {
            Output.AdminAnswered answered = unstoredAnswers.removeFirst();
            CompletableFuture<AdminAnswer> waiting =
                    adminRequests.remove(answered.adminRequestId());
            if (waiting != null) {
                waiting.complete(answered.answer());
            }
        }
    }

    private boolean isStored(AdminAnswer answer) {
        return !(answer instanceof AdminAnswer.MembershipChanged(QuorumConfig ensemble))
                || ensemble.version() <= checkpointer.storedZxid();
    }

    private void perform(Effect.External effect, Collaborators parts) {
        switch (effect) {
            case Effect.Send(int to, long epoch, Message message, boolean urgent) -> {
                statistics.sent(message);
                if (message instanceof Message.Snap(long zxid)) {
                    keepForSnapshot(to, epoch, zxid);
                }
                if (urgent) {
                    parts.links().sendUrgent(to, epoch, message);
                } else {
                    parts.links().send(to, epoch, message);
                }
            }
            case Effect.Disk(long operationId, DiskOp op) -> {
                if (op instanceof DiskOp.StoreIdentity(MemberIdentity identity)) {
                    unstoredIdentities.add(new UnstoredIdentity(operationId, identity));
                } else if (op instanceof DiskOp.Append append && statusPublisher.isLeader()) {
                    int bytes = append.payload().bytes().length;
                    statistics.proposed(append.zxid(), bytes, nowNanos);
                }
                parts.log().submitInTurn(operationId, op);
            }
            case Effect.FetchSnapshot fetch -> fetch(fetch, parts);
            case Effect.CancelFetch(long number) -> downloads.cancel(number);
            case Effect.ReadLog(int learner, long at, long after) ->
                    learnerLogReads.read(learner, at, after, member.tree());
            case Effect.SearchLogs search -> learnerLogReads.search(search);
            case Effect.Disconnect(int peer, String reason) ->
                    parts.links().disconnect(peer, reason);
            case Effect.RoleChanged _ -> roleChanged(parts);
            case Effect.Warn(String text) -> warnings.add(text, nowNanos);
            case Effect.DistrustDisk(String reason) -> {
                parts.distrust().accept(reason);
                throw new Halted(reason);
            }
            case Effect.Halt(String reason) -> throw new Halted(reason);
        }
    }

    /// Retains the current tree, and the log after it, for a learner that was just sent SNAP. The
    /// tree has exactly the promised zxid, since everything that was committed before this message
    /// has been applied.
    private void keepForSnapshot(int to, long epoch, long zxid) {
        if (member.tree().zxid() != zxid) {
            learnerNeeds.keepLog(to, zxid);
            LOG.atError()
                    .addKeyValue("promised", Zxid.text(zxid))
                    .addKeyValue("tree", Zxid.text(member.tree().zxid()))
                    .log(
                            "the snapshot that a learner was promised does not exist: the tree has"
                                    + " another zxid");
            return;
        }
        statistics.snapshotPromised();
        learnerNeeds.keepSnapshot(to, epoch, member.tree());
    }

    private void fetch(Effect.FetchSnapshot request, Collaborators parts) {
        SnapshotFetch fetch =
                parts.fetch().fetchFrom(request.leader(), request.epoch(), request.zxid());
        if (fetch == null) {
            String reason = "the address of member " + request.leader() + " is unknown";
            scheduler.submitLater(
                    new Input.PeerEvent(new Event.SnapshotFailed(request.fetchId(), reason)));
        } else {
            downloads.begin(request.fetchId(), fetch, request.zxid());
        }
    }

    private void roleChanged(Collaborators parts) {
        Peer peer = member.peer();
        parts.links().setLeader(peer.leader());
        isStatusOutdated |= statusPublisher.roleChanged(nowNanos);
    }

    /// Publishes a new status, and releases what was retained for learners that have caught up.
    /// Runs at the end of each turn that has made the status stale, and whenever
    /// [StatusPublisher#isDue] returns true.
    private void refreshStatus(Collaborators parts) {
        Set<Integer> lagging = member.peer().laggingLearners();
        learnerLogReads.end(learnerNeeds.retainOnly(lagging));
        parts.status().accept(statusPublisher.next(nowNanos));
    }

    /// This loop as its scheduler sees it.
    private final class Turns implements LoopScheduler.Loop {
        @Override
        public void turn(Inbox.Batch<Input> batch) {
            PeerLoop.this.turn(batch, collaborators());
        }

        @Override
        public long dueNanos() {
            return tickDueNanos();
        }

        @Override
        public boolean hasLongWorkPending() {
            return member.hasLongWorkPending() || !deadlineRequests.isEmpty();
        }

        @Override
        public boolean allowsLinkTimer() {
            return collaborators().links().hasTimer() && postponedTickNanos == 0;
        }

        @Override
        public void failed(Throwable cause) {
            PeerLoop.this.failed(cause);
        }
    }
}
