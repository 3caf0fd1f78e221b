package dev.ensemble.server.mirror;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.Session;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.simulation.core.Schedule;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.zookeeper.quorum.LeaderPackets;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Function;

/// The leader of a [SimulatedZooKeeper] (`Leader` in ZooKeeper).
final class SimulatedLeadership {
    private static final int EPHEMERAL = 1;
    private static final int SEQUENTIAL = 2;

    private final class Follower {
        private final SimulatedServer server;
        private final SimulatedLine toFollower;
        private final SimulatedLine toLeader;
        private final long readyNanos;
        private long heardTick = tick;

        /// The last entry that it has on disk in this epoch; null before it has the history.
        private @Nullable SimulatedEntry acked;

        private Follower(SimulatedServer server) {
            this.server = server;
            this.readyNanos = world.nowNanos() + world.random().around(meanSyncNanos);
            this.toFollower =
                    world.line(() ->
                            server.isPaused()
                                    || !server.ensemble().reaches(server, self)
                                    || world.nowNanos() < readyNanos);
            this.toLeader =
                    world.line(
                            world.delay(),
                            () -> self.isPaused() || !server.ensemble().reaches(server, self));
        }
    }

    private record PendingSync(SimulatedEntry after, SimulatedLink link) {}

    private final SimulatedServer self;
    private final SimulatedWorld world;
    private final long epoch;
    private final SimulatedEntry initial;
    private final Map<SimulatedServer, Follower> followers = new LinkedHashMap<>();
    private final List<SimulatedLink> links = new ArrayList<>();
    private final List<PendingSync> syncs = new ArrayList<>();
    private final SimulatedLine applying;

    /// Mean time until a follower has the leader's history.
    private final long meanSyncNanos;

    private SimulatedEntry proposed;
    private SimulatedEntry committed;
    private boolean isEstablished;
    private boolean isOver;
    private long tick;

    /// When each session was last heard from.
    private final Map<Long, Long> heardNanos = new HashMap<>();

    /// The server or link whose connection has the session.
    private final Map<Long, Object> owners = new HashMap<>();

    SimulatedLeadership(SimulatedServer self, long epoch, SimulatedWorld world) {
        this.self = self;
        this.epoch = epoch;
        this.world = world;
        this.initial = self.log();
        this.proposed = initial;
        this.committed = initial;
        long mean = world.random().happens(0.1) ? 800 * Schedule.MILLIS : 50_000;
        this.meanSyncNanos = world.random().happens(0.3) ? 500 * Schedule.MILLIS : 0;
        this.applying = new SimulatedLine(world.schedule(), world.random(), mean, self::isPaused);
    }

    SimulatedServer leader() {
        return self;
    }

    long epoch() {
        return epoch;
    }

    boolean isEstablished() {
        return isEstablished;
    }

    /// Returns the number of servers that support this leader, itself included.
    long supporters() {
        return 1 + followers.keySet().stream().filter(this::isSupportedBy).count();
    }

    private boolean isSupportedBy(SimulatedServer server) {
        return server.isActive()
                && server.followed() == this
                && server.ensemble().reaches(server, self);
    }

    // Followers.

    /// A server has found this leader.
    void join(SimulatedServer server) {
        server.follow(this);
        var follower = new Follower(server);
        followers.put(server, follower);
        SimulatedEntry history = proposed;
        follower.toFollower.send(() ->
                server.synchronize(
                        this,
                        history,
                        () -> follower.toLeader.send(() -> synchronizedWith(follower, history))));
    }

    private void synchronizedWith(Follower follower, SimulatedEntry history) {
        if (isOver || followers.get(follower.server) != follower) {
            return;
        }
        follower.acked = latest(follower.acked, history);
        if (isEstablished) {
            upToDate(follower);
            commitAcked();
        } else if (1 + followers.values().stream().filter(each -> each.acked != null).count()
                >= self.ensemble().quorum()) {
            establish();
        }
    }

    private static SimulatedEntry latest(@Nullable SimulatedEntry one, SimulatedEntry other) {
        return one != null && one.zxid() > other.zxid() ? one : other;
    }

    private void upToDate(Follower follower) {
        SimulatedEntry known = committed;
        follower.toFollower.send(() -> {
            if (follower.server.followed() == this) {
                follower.server.serve(known);
            }
        });
    }

    private void establish() {
        isEstablished = true;
        world.trace().add(self.id(), "leads", "epoch " + epoch + " after " + initial);
        initial.after(0).forEach(self.ensemble()::onCommitted);
        self.ensemble().onEstablished(this);
        self.serve(initial);
        followers.values().stream().filter(each -> each.acked != null).forEach(this::upToDate);
        links.forEach(SimulatedLink::established);
    }

    boolean isHeardBy(SimulatedServer server) {
        return !isOver
                && self.isActive()
                && followers.containsKey(server)
                && server.ensemble().reaches(server, self);
    }

    /// A follower has closed its connection.
    void left(SimulatedServer server) {
        Follower follower = followers.get(server);
        if (follower != null) {
            follower.toFollower.close();
            follower.toLeader.send(() -> followers.remove(server, follower));
        }
    }

    <T> void ask(
            SimulatedServer server, Function<SimulatedLeadership, T> question, Consumer<T> answer) {
        Follower follower = followers.get(server);
        if (follower != null) {
            follower.toLeader.send(() -> {
                T found = question.apply(this);
                follower.toFollower.send(() -> answer.accept(found));
            });
        }
    }

    void tick() {
        tick++;
        for (Follower each : List.copyOf(followers.values())) {
            if (isSupportedBy(each.server)) {
                each.heardTick = tick;
                each.server.clients().sessions().forEach(this::touch);
            } else if (tick - each.heardTick > self.ensemble().syncLimit) {
                followers.remove(each.server);
                disconnect(each);
            }
        }
        boolean hasQuorum = 1 + followers.size() >= self.ensemble().quorum();
        if (isEstablished ? !hasQuorum : tick > SimulatedZooKeeper.INIT_LIMIT) {
            end(false);
            self.look();
            return;
        }
        if (isEstablished) {
            self.clients().sessions().forEach(this::touch);
            expireSessions();
        }
        List.copyOf(links).forEach(SimulatedLink::tick);
    }

    private void disconnect(Follower follower) {
        follower.toFollower.send(() -> {
            if (follower.server.followed() == this) {
                follower.server.look();
            }
        });
    }

    /// @param isCrash whether the process has died, so that packets in flight are lost
    void end(boolean isCrash) {
        world.trace().add(self.id(), "leads no more", "in epoch " + epoch);
        isOver = true;
        applying.close();
        List.copyOf(followers.values()).forEach(this::disconnect);
        for (SimulatedLink each : List.copyOf(links)) {
            each.endByLeader(isCrash);
        }
    }

    // Transactions.

    private void propose(long session, int cxid, Txn txn) {
        long zxid = Math.max(proposed.zxid(), Zxid.of(epoch, 0)) + 1;
        SimulatedEntry entry = proposed.with(zxid, session, cxid, world.nowMillis(), txn);
        world.trace().add(self.id(), "proposes", entry);
        proposed = entry;
        self.append(entry, this::commitAcked);
        for (Follower each : followers.values()) {
            each.toFollower.send(() -> {
                if (each.server.followed() == this) {
                    each.server.append(
                            entry,
                            () ->
                                    each.toLeader.send(() -> {
                                        each.acked = latest(each.acked, entry);
                                        commitAcked();
                                    }));
                }
            });
        }
        links.forEach(link -> link.proposed(entry));
    }

    private void commitAcked() {
        if (!isEstablished || isOver) {
            return;
        }
        var acked = new ArrayList<SimulatedEntry>();
        acked.add(self.log());
        followers.values().stream()
                .map(each -> each.acked)
                .filter(Objects::nonNull)
                .forEach(acked::add);
        acked.sort(Comparator.comparingLong(SimulatedEntry::zxid).reversed());
        if (acked.size() >= self.ensemble().quorum()) {
            acked.get(self.ensemble().quorum() - 1).after(committed.zxid()).forEach(this::commit);
        }
    }

    private void commit(SimulatedEntry entry) {
        committed = entry;
        self.ensemble().onCommitted(entry);
        for (Follower each : followers.values()) {
            each.toFollower.send(() -> {
                if (each.server.followed() == this) {
                    each.server.apply(entry);
                }
            });
        }
        links.forEach(link -> link.committed(entry));
        applying.send(() -> self.apply(entry));
        for (PendingSync each : List.copyOf(syncs)) {
            if (each.after() == entry) {
                syncs.remove(each);
                each.link().synced();
            }
        }
    }

    SimulatedEntry proposed() {
        return proposed;
    }

    SimulatedEntry committed() {
        return committed;
    }

    /// Returns the last transaction in the leader's tree.
    SimulatedEntry applied() {
        return isEstablished ? self.applied() : initial;
    }

    long lastProcessed() {
        return isEstablished ? self.lastProcessed() : initial.zxid();
    }

    // Requests.

    /// Handles a request (`PrepRequestProcessor`).
    ///
    /// @param owner server or link that has the client
    void request(Object owner, LeaderPackets.Forwarded request) {
        if (!isEstablished || isOver) {
            return;
        }
        long session = request.session();
        switch (request.opcode()) {
            case LeaderPackets.CREATE_SESSION -> {
                owners.put(session, owner);
                touch(session);
                propose(
                        session,
                        request.cxid(),
                        new Txn.CreateSession(
                                request.timeoutMillis(), new byte[Session.PASSWORD_BYTES]));
            }
            case LeaderPackets.CLOSE_SESSION -> closeSession(session, request.cxid());
            case LeaderPackets.CREATE -> {
                Code rejection = rejection(owner, session);
                propose(
                        session,
                        request.cxid(),
                        rejection == null ? create(request) : new Txn.Rejected(rejection));
            }
            default -> throw new IllegalArgumentException("not simulated: " + request);
        }
    }

    private @Nullable Code rejection(Object owner, long session) {
        if (proposed.tree().session(session) == null) {
            return Code.SESSION_EXPIRED;
        }
        return owners.computeIfAbsent(session, _ -> owner).equals(owner)
                ? null
                : Code.SESSION_MOVED;
    }

    private Txn create(LeaderPackets.Forwarded request) {
        Tree outlook = proposed.tree();
        String path = request.path();
        if ((request.flags() & SEQUENTIAL) != 0) {
            String parent = path.substring(0, path.lastIndexOf('/'));
            path += "%010d".formatted(LeaderPackets.created(outlook, parent));
        }
        return outlook.stat(path) != null
                ? new Txn.Rejected(Code.NODE_EXISTS)
                : new Txn.Create(
                        path,
                        request.data(),
                        Acl.OPEN,
                        (request.flags() & EPHEMERAL) == 0 ? 0 : request.session());
    }

    private void closeSession(long session, int cxid) {
        heardNanos.remove(session);
        propose(session, cxid, new Txn.CloseSession(proposed.tree().ephemerals(session)));
    }

    /// Answers a sync once everything that was proposed before is committed.
    void sync(SimulatedLink link) {
        if (committed == proposed) {
            link.synced();
        } else {
            syncs.add(new PendingSync(proposed, link));
        }
    }

    /// Assigns a session to a server or link. Returns whether the session exists.
    boolean revalidate(Object owner, long session) {
        if (proposed.tree().session(session) == null) {
            return false;
        }
        owners.put(session, owner);
        touch(session);
        return true;
    }

    void touch(long session) {
        heardNanos.put(session, world.nowNanos());
    }

    private void expireSessions() {
        var expired = new ArrayList<Long>();
        proposed.tree()
                .forEachSession(session -> {
                    long heard = heardNanos.computeIfAbsent(session.id(), _ -> world.nowNanos());
                    if (world.nowNanos() - heard > session.timeoutMillis() * Schedule.MILLIS) {
                        expired.add(session.id());
                    }
                });
        expired.stream()
                .sorted()
                .forEach(session -> {
                    world.trace().add(self.id(), "expires", Long.toHexString(session));
                    closeSession(session, 0);
                });
    }

    // Links to a mirror.

    void add(SimulatedLink link) {
        links.add(link);
    }

    /// The network breaks all links.
    void cutLinks() {
        List.copyOf(links).forEach(each -> each.endByLeader(true));
    }

    void remove(SimulatedLink link) {
        links.remove(link);
        syncs.removeIf(each -> each.link() == link);
    }
}
