package dev.ensemble.server.client;

import dev.ensemble.server.client.budget.MemoryAccount;
import dev.ensemble.server.client.budget.Pool;
import dev.ensemble.server.client.budget.Use;
import dev.ensemble.server.client.io.ChildListCache;
import dev.ensemble.server.client.io.ChildListStream;
import dev.ensemble.server.client.io.SizedReply;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.AclRules;
import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.model.Reply;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.Stat;
import dev.ensemble.server.model.StoredNames;
import dev.ensemble.server.model.WatchEvent;
import dev.ensemble.server.session.MissedEvents;
import dev.ensemble.server.session.RecentEvents;
import dev.ensemble.server.session.Watches;
import dev.ensemble.server.tree.Tenant;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.tree.request.Reads;

import org.jspecify.annotations.Nullable;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/// Answers reads from the tree of one I/O thread, and sets the watches that they ask for.
///
/// A read is measured first, which copies nothing from the tree. Its reply and its watches are
/// created only after their memory is reserved. Owned by the I/O thread.
final class ReadHandler {
    /// Events that setWatches triggers belong to no transaction.
    private static final long NO_ZXID = -1;

    private static final Reply EMPTY = new Reply.Empty();

    private final Turn turn;
    private final Reads reads;
    private final Watches<ClientConnection> watches;
    private final WatchResume resume;
    private final ChildListCache childLists = new ChildListCache();
    private final Set<ChildListStream> streams = new LinkedHashSet<>();

    ReadHandler(
            Turn turn,
            AclRules rules,
            Watches<ClientConnection> watches,
            @Nullable RecentEvents recent) {
        this.turn = turn;
        this.reads = new Reads(rules);
        this.watches = watches;
        this.resume = new WatchResume(turn, recent);
    }

    /// Writes the reply to a read.
    ///
    /// @param mayWait whether the read can wait for memory
    /// @return false if it has to wait; the read has then had no effect
    boolean answer(
            ClientConnection connection,
            int xid,
            Request.Read read,
            List<Id> identities,
            boolean mayWait) {
        MemoryAccount account = connection.account;
        Reply reply =
                isAboutWatches(read)
                        ? EMPTY
                        : reads.read(read, turn.tree(), connection.session.id(), identities);
        ChildListCache.Key key = cacheKey(read, reply);
        long maxBytes = account.limits().maxSingleBytes(Pool.HEAP);
        SizedReply sized = measure(reply, key, maxBytes);
        if (sized.bytes() > maxBytes) {
            sized = streamIfChildList(read, sized, account);
        }
        if (sized.bytes() > maxBytes && sized.stream() == null) {
            connection.requestRejected(sized.bytes());
            connection.replies.reply(xid, read, new Reply.Failed(Code.MARSHALLING_ERROR));
            return true;
        }
        long watchBytes = setsWatch(read, reply) ? Watches.maxBytes(read) : 0;
        long neededBytes = sized.heapBytes(account);
        MissedEvents missed = null;
        if (read instanceof Request.SetWatches set) {
            // Each watch may turn into an event.
            neededBytes += Math.min(watchBytes, maxBytes / 2);
            missed = resume.find(connection, set, identities, (maxBytes - neededBytes) / 2);
            neededBytes += WatchResume.heapBytes(missed);
        }
        if (!mayWait) {
            account.stopWaiting(Use.REPLY);
            account.reserve(neededBytes);
        } else if (neededBytes > 0 && !account.tryReserve(Use.REPLY, neededBytes)) {
            return false;
        }
        int watchedPaths = watchBytes > 0 ? connection.admission.watchedPaths() : 0;
        try {
            if (watchBytes > 0 && !admitWatches(connection, xid, read, watchBytes)) {
                return true;
            }
            if (missed != null) {
                resume.send(connection, missed);
            }
            if (!connection.isClosing()) {
                connection.replies.reply(xid, read, execute(connection, read, sized, key));
            }
        } finally {
            account.settle();
        }
        if (watchBytes > 0) {
            turn.scheduleEnd(); // From then on, every transaction wakes this thread.
            connection.admission.watchSet(read, watchedPaths);
        }
        return true;
    }

    private SizedReply streamIfChildList(
            Request.Read read, SizedReply sized, MemoryAccount account) {
        return read instanceof Request.GetChildren(String path, boolean _, boolean _)
                        && path != null
                        && sized.reply() instanceof Reply.Children(StoredNames names, Stat _)
                        && sized.bytes() <= Integer.MAX_VALUE
                ? sized.streamed(new ChildListStream(path, names, account, streams))
                : sized;
    }

    /// Charges each unfinished child list for what a transaction has replaced below its parent.
    @SuppressWarnings("ReferenceEquality")
    void treeChanged(Tree before, Tree after) {
        if (streams.isEmpty()) {
            return;
        }
        long replacedBytes = Math.max(0, after.supersededBytes() - before.supersededBytes());
        for (ChildListStream stream : List.copyOf(streams)) {
            if (before.find(stream.path()) != after.find(stream.path())) {
                stream.chargeRetained(replacedBytes);
            }
        }
    }

    /// Returns false if there is no memory for the watches, in which case the request has been
    /// handled.
    private static boolean admitWatches(
            ClientConnection connection, int xid, Request.Read read, long bytes) {
        boolean areRestored = read instanceof Request.SetWatches;
        if (connection.account.tryAdmitWatches(bytes, areRestored)) {
            return true;
        }
        if (areRestored) {
            connection.turnAway(connection.account.longTermBytes() + bytes);
        } else {
            connection.watchRejected();
            connection.replies.reply(xid, read, new Reply.Failed(Code.QUOTA_EXCEEDED));
        }
        return false;
    }

    void treeReplaced() {
        childLists.clear();
    }

    private static boolean isAboutWatches(Request.Read read) {
        return read instanceof Request.SetWatches
                || read instanceof Request.AddWatch
                || read instanceof Request.RemoveWatches
                || read instanceof Request.CheckWatches;
    }

    private ChildListCache.@Nullable Key cacheKey(Request.Read read, Reply reply) {
        if (reply instanceof Reply.Children children
                && read instanceof Request.GetChildren(String path, boolean _, boolean _)
                && path != null
                && ChildListCache.isWorthCaching(path, children)) {
            Stat stat = turn.tree().stat(path);
            return stat == null ? null : ChildListCache.Key.of(path, stat);
        }
        return null;
    }

    private SizedReply measure(Reply reply, ChildListCache.@Nullable Key key, long maxBytes) {
        SizedReply cached =
                key != null && reply instanceof Reply.Children children
                        ? childLists.find(key, children)
                        : null;
        return cached == null ? SizedReply.of(reply, maxBytes) : cached;
    }

    /// Performs the part of a read that allocates or changes watches.
    private SizedReply execute(
            ClientConnection connection,
            Request.Read read,
            SizedReply sized,
            ChildListCache.@Nullable Key key) {
        if (isAboutWatches(read)) {
            return SizedReply.of(changeWatches(connection, read, turn.tree()), Long.MAX_VALUE);
        }
        if (setsWatch(read, sized.reply())) {
            watch(connection, read);
        }
        return key != null
                        && sized.isLong()
                        && sized.names() == null
                        && sized.stream() == null
                        && sized.reply() instanceof Reply.Children children
                ? childLists.encode(key, children)
                : sized;
    }

    private Reply changeWatches(ClientConnection connection, Request.Read read, Tree tree) {
        return switch (read) {
            case Request.SetWatches set -> {
                watches.reset(
                        set,
                        connection,
                        tree::stat,
                        (type, path) -> sendMissed(connection, type, path));
                yield EMPTY;
            }
            case Request.AddWatch add -> {
                Code code = watches.add(add, connection);
                yield code == Code.OK ? new Reply.WatchAdded() : new Reply.Failed(code);
            }
            case Request.RemoveWatches remove -> reply(watches.remove(remove, connection));
            case Request.CheckWatches check -> reply(watches.check(check, connection));
            default -> throw new IllegalArgumentException("not a request about watches: " + read);
        };
    }

    /// ZooKeeper 3.9.5 sends these events regardless of the ACL. In a tenant's subtree they would
    /// reveal to other clients when its znodes change.
    private void sendMissed(ClientConnection connection, WatchEvent.Type type, String path) {
        Tenant tenant = turn.tree().tenants().containing(path);
        List<Acl> acl = tenant == null ? null : turn.tree().acl(path);
        // A deletion is reported, because the client may have been allowed to read that znode.
        if (acl == null || turn.mayWatch(path, acl, connection.identities.identities())) {
            connection.replies.event(NO_ZXID, type, path);
        }
    }

    private static Reply reply(Code code) {
        return code == Code.OK ? EMPTY : new Reply.Failed(code);
    }

    /// A read that fails sets no watch. Only exists may watch a znode that is missing.
    private static boolean setsWatch(Request.Read read, Reply reply) {
        return !(reply instanceof Reply.Failed)
                || (read instanceof Request.Exists && isMissing(reply));
    }

    private void watch(ClientConnection connection, Request.Read read) {
        switch (read) {
            case Request.Exists(var path, boolean watch) when watch && path != null ->
                    watches.addData(path, connection);
            case Request.GetData(var path, boolean watch) when watch && path != null ->
                    watches.addData(path, connection);
            case Request.GetChildren(var path, boolean watch, boolean _)
                    when watch && path != null ->
                    watches.addChild(path, connection);
            default -> {}
        }
    }

    private static boolean isMissing(Reply reply) {
        return reply instanceof Reply.Failed(Code code) && code == Code.NO_NODE;
    }
}
