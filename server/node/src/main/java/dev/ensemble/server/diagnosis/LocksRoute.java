package dev.ensemble.server.diagnosis;

import dev.ensemble.server.admin.query.Query;
import dev.ensemble.server.client.activity.Operation;
import dev.ensemble.server.diagnosis.api.Finding;
import dev.ensemble.server.diagnosis.api.Locks;
import dev.ensemble.server.diagnosis.api.SessionInfo;
import dev.ensemble.server.diagnosis.api.Units;
import dev.ensemble.server.model.Session;
import dev.ensemble.server.status.StatusSource;
import dev.ensemble.server.tree.Paths;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.tree.ZnodeView;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// `GET /v1/locks`: the znodes whose ephemeral children look like a lock or an election, those with
/// the longest queues first. Runs on the query thread.
final class LocksRoute {
    /// A lock is worth a finding once a client has waited this long.
    private static final long LONG_WAIT_MILLIS = 5000;

    private static final int MAX_FINDINGS = 3;

    private record Parent(RankedName position, String shownPath, ZnodeView znode) {}

    private final StatusSource statusSource;
    private final SessionRoutes sessions;

    public LocksRoute(StatusSource statusSource, SessionRoutes sessions) {
        this.statusSource = statusSource;
        this.sessions = sessions;
    }

    public CompletionStage<Locks> answer(Query query) {
        PathAccess access = PathAccess.of(statusSource, query);
        String base = query.znodePath("path");
        if (!base.equals(Paths.ROOT)) {
            var _ = access.require(base);
        }
        var deadline = new Deadline(50);
        FirstRows<Parent> parents = findParents(query, base, access, deadline);
        // The queues are read even if the search has used up its time.
        var queueDeadline = new Deadline(30);
        List<LockQueue> queues =
                parents.list().stream()
                        .map(parent ->
                                LockQueue.read(parent.shownPath(), parent.znode(), queueDeadline))
                        .toList();
        boolean isComplete = !deadline.hasPassed() && !queueDeadline.hasPassed();
        Set<Long> owners =
                queues.stream()
                        .flatMap(queue -> queue.first().stream())
                        .map(LockQueue.Entry::session)
                        .collect(Collectors.toSet());
        CompletionStage<SessionRoutes.Lookup> lookup =
                query.caller().seesClients()
                        ? sessions.lookUp(owners)
                        : CompletableFuture.completedStage(
                                new SessionRoutes.Lookup(Map.of(), List.of()));
        return lookup.thenApply(known -> {
            long nowMillis = System.currentTimeMillis();
            List<Locks.Lock> locks =
                    queues.stream().map(queue -> lock(queue, known.sessions())).toList();
            List<Finding> findings =
                    IntStream.range(0, locks.size())
                            .filter(i -> hasLongWait(queues.get(i), nowMillis))
                            .limit(MAX_FINDINGS)
                            .mapToObj(i -> finding(locks.get(i), nowMillis))
                            .toList();
            return new Locks(
                    nowMillis,
                    locks,
                    findings,
                    parents.next(parent -> parent.position().cursor()),
                    isComplete,
                    known.missing());
        });
    }

    private static FirstRows<Parent> findParents(
            Query query, String base, PathAccess access, Deadline deadline) {
        boolean isAll = query.flag("all");
        RankedName after = RankedName.after(query);
        var parents =
                new FirstRows<Parent>(
                        Comparator.comparing(Parent::position), query.integer("limit", 50, 1, 200));
        Tree tree = access.tree();
        for (Iterator<Session> owners = tree.sessions();
                owners.hasNext() && deadline.allowsItem(); ) {
            for (Iterator<String> paths = tree.ephemeralPaths(owners.next().id());
                    paths.hasNext() && deadline.allowsItem(); ) {
                String path = paths.next();
                String parentPath = Paths.parent(path);
                if (!Paths.isWithin(parentPath, base)) {
                    continue;
                }
                ZnodeView parent = Objects.requireNonNull(ZnodeView.find(tree, parentPath));
                var position = new RankedName(-parent.stat().numChildren(), parentPath);
                var row =
                        new Parent(
                                position,
                                Operation.shorten(parentPath, RankedName.MAX_NAME_CHARS),
                                parent);
                // The cheap conditions come first: most ephemerals share their parent with others.
                if (position.isAfter(after)
                        && parents.wouldChange(row)
                        && (isAll
                                || Recipe.of(path.substring(path.lastIndexOf('/') + 1))
                                        != Recipe.OTHER)
                        && access.mayRead(parentPath, parent)
                        && access.mayList(base, parentPath)) {
                    parents.offer(row);
                }
            }
        }
        return parents;
    }

    private static Locks.Lock lock(LockQueue queue, Map<Long, SessionInfo> sessions) {
        var contenders = new ArrayList<Locks.Contender>();
        for (LockQueue.Entry entry : queue.first()) {
            SessionInfo session =
                    sessions.getOrDefault(
                            entry.session(),
                            new SessionInfo(
                                    Units.hex(entry.session()),
                                    "unknown",
                                    0,
                                    null,
                                    0,
                                    null,
                                    0,
                                    null,
                                    null,
                                    null,
                                    null,
                                    0,
                                    0,
                                    0));
            contenders.add(
                    new Locks.Contender(
                            entry.position().name(),
                            queue.stateAt(contenders.size()),
                            entry.createdMillis(),
                            session));
        }
        return new Locks.Lock(
                queue.path(),
                queue.recipe().description,
                queue.holders(),
                queue.waiters(),
                contenders);
    }

    private static boolean hasLongWait(LockQueue queue, long nowMillis) {
        return queue.recipe().kind == Recipe.Kind.LOCK
                && queue.holders() < queue.first().size()
                && nowMillis - queue.first().get(queue.holders()).createdMillis()
                        >= LONG_WAIT_MILLIS;
    }

    private static Finding finding(Locks.Lock lock, long nowMillis) {
        Locks.Contender holder = lock.entries().getFirst();
        SessionInfo session = holder.session();
        String outlook =
                switch (session.state()) {
                    case "connected" ->
                            " The holder is still connected, so the lock stays until its"
                                    + " application releases it or exits.";
                    case "disconnected" ->
                            " The holder is disconnected; the lock is released when its session"
                                    + " expires.";
                    default -> "";
                };
        String text =
                "%s is held by %s, which queued %s ago. %s been waiting for up to %s.%s"
                        .formatted(
                                lock.path(),
                                session.client().describe(),
                                Units.duration(nowMillis - holder.createdMillis()),
                                Units.count(lock.waiters(), "other")
                                        + (lock.waiters() == 1 ? " has" : " have"),
                                Units.duration(
                                        nowMillis
                                                - lock.entries()
                                                        .get(lock.holders())
                                                        .createdMillis()),
                                outlook);
        return new Finding(
                "lock",
                text,
                session.member() == 0 ? null : session.member(),
                session.id(),
                lock.path());
    }
}
