package dev.ensemble.server.admin.history;

import dev.ensemble.server.admin.api.HistoryJson;
import dev.ensemble.server.admin.query.Query;
import dev.ensemble.server.auth.AuthSchemes;
import dev.ensemble.server.history.Change;
import dev.ensemble.server.history.ChangeLog;
import dev.ensemble.server.history.Differences;
import dev.ensemble.server.history.Operation;
import dev.ensemble.server.history.Position;
import dev.ensemble.server.history.Scope;
import dev.ensemble.server.http.Json;
import dev.ensemble.server.model.ClientStamp;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.history.HistoryView;
import dev.ensemble.server.store.history.ZnodeState;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;

/// Handles one request for history, deleted children or a diff.
final class HistoryQueries {
    private static final int MAX_LIMIT = 500;
    private static final int DEFAULT_VALUE_BYTES = 1024;
    private static final int MAX_LISTED_VALUE_BYTES = 4096;

    /// A page ends after this many characters of JSON, in which a byte of a value takes up to six.
    /// A diff also ends after it has compared this many bytes.
    private static final int MAX_PAGE_SIZE = 512 << 10;

    /// Enough for many pages. A small window avoids sorting entries that no page shows.
    private static final long MAX_DIFF_WINDOW_BYTES = 16 << 20;

    private final Query query;
    private final HistoryView view;
    private final int myid;
    private final String path;
    private final HistoryAccess access;
    private final long beganNanos = System.nanoTime();

    HistoryQueries(Query query, HistoryView view, AuthSchemes schemes, int myid) {
        this.query = query;
        this.view = view;
        this.myid = myid;
        this.path = query.znodePath("path");
        this.access = new HistoryAccess(query.caller(), schemes, view.tree(), path);
    }

    HistoryJson.ChangePage history() throws IOException {
        return changes(Scope.of(path, query.flag("recursive")), _ -> true, _ -> true);
    }

    HistoryJson.ChangePage deletedChildren() throws IOException {
        var listed = new HashSet<String>();
        return changes(
                new Scope(path, Scope.Depth.CHILDREN),
                operation -> operation.isDelete() && view.tree().find(operation.path()) == null,
                change ->
                        change.before() != null
                                && !change.before().isEphemeral()
                                && listed.add(change.path()));
    }

    private HistoryJson.ChangePage changes(
            Scope scope, Predicate<Operation> wanted, Predicate<Change> shown) throws IOException {
        int valueBytes =
                query.integer("valueBytes", DEFAULT_VALUE_BYTES, 0, MAX_LISTED_VALUE_BYTES);
        int limit = query.integer("limit", 50, 1, MAX_LIMIT);
        Position before = Points.position(query.parameter("cursor"));
        String since = query.parameter("since");
        long sinceZxid =
                since == null ? Zxid.NONE : Points.zxidOrEarlier(view, "since", since, path);
        ChangeLog.Page page =
                new ChangeLog(
                                view,
                                scope,
                                wanted.and(operation -> access.mayList(operation.path())),
                                valueBytes)
                        .page(sinceZxid, before, limit, this::isTimeUp);
        var entries = new ArrayList<HistoryJson.ChangeEntry>();
        Position next = page.next();
        long size = 0;
        for (Change change : page.changes()) {
            if (access.maySee(change.path(), change.before(), change.after())
                    && shown.test(change)) {
                entries.add(entry(change, valueBytes));
                size += Json.compact(entries.getLast()).length();
                if (size > MAX_PAGE_SIZE) {
                    next = change.position();
                    break;
                }
            }
        }
        return new HistoryJson.ChangePage(
                path, myid, Points.begin(view), Points.cursor(next), entries);
    }

    /// Leaves half of the time limit to the interval that is read next.
    private boolean isTimeUp() {
        return System.nanoTime() - beganNanos > Query.TIME_LIMIT_NANOS / 2;
    }

    private HistoryJson.ChangeEntry entry(Change change, int valueBytes) {
        long zxid = change.position().zxid();
        String operation =
                switch (change.kind()) {
                    case CREATE -> "create";
                    case SET -> "set";
                    case SET_ACL -> "setAcl";
                    case DELETE -> "delete";
                };
        return new HistoryJson.ChangeEntry(
                Zxid.text(zxid),
                Zxid.text(zxid - 1),
                change.header().timeMillis(),
                operation,
                change.path(),
                who(change),
                ZnodeText.json(change.before(), valueBytes),
                ZnodeText.json(change.after(), valueBytes));
    }

    private HistoryJson.Who who(Change change) {
        TxnHeader header = change.header();
        ClientStamp client = change.client();
        String action = client == null ? null : client.action();
        String via = change.byServer() ? "server" : Objects.requireNonNullElse(action, "client");
        Integer member = header.origin() == 0 ? null : header.origin();
        if (!query.caller().seesClients()) {
            return new HistoryJson.Who(null, member, null, List.of(), via);
        }
        return new HistoryJson.Who(
                header.session() == 0 ? null : "0x" + Long.toHexString(header.session()),
                member,
                client == null ? null : client.address(),
                client == null ? List.of() : client.identities(),
                via);
    }

    /// The cursor is the last path of a page, so it never reveals one that the caller may not see.
    HistoryJson.DiffPage diff() throws IOException {
        int limit = query.integer("limit", 100, 1, MAX_LIMIT);
        int valueBytes =
                query.integer("valueBytes", DEFAULT_VALUE_BYTES, 0, ZnodeText.MAX_DIFF_BYTES);
        var scope = Scope.of(path, query.parameter("recursive") == null || query.flag("recursive"));
        String after = query.parameter("cursor");
        if (after != null && !scope.contains(after)) {
            throw Points.invalidCursor(after);
        }
        long at = Points.zxid(view, "at", query.required("at"), path);
        String end = query.parameter("to");
        long to = end == null ? view.tree().zxid() : Points.zxid(view, "to", end, path);
        var entries = new ArrayList<HistoryJson.DiffEntry>();
        long[] bytes = {0};
        boolean[] hasMore = {false};
        long windowBytes = Math.min(view.workingBytes(), MAX_DIFF_WINDOW_BYTES);
        Differences.forEach(
                view,
                scope,
                at,
                to,
                after,
                windowBytes,
                found -> {
                    if (found.path().equals(after)
                            || !access.maySee(found.path(), found.before(), found.after())) {
                        return true;
                    }
                    hasMore[0] = entries.size() == limit || bytes[0] > MAX_PAGE_SIZE;
                    if (!hasMore[0]) {
                        entries.add(entry(found, valueBytes));
                        bytes[0] +=
                                Math.max(
                                        Json.compact(entries.getLast()).length(),
                                        shownBytes(found.before()) + shownBytes(found.after()));
                    }
                    return !hasMore[0];
                });
        return new HistoryJson.DiffPage(
                path,
                myid,
                Points.begin(view),
                Zxid.text(at),
                Zxid.text(to),
                hasMore[0] ? entries.getLast().path() : null,
                entries);
    }

    private static int shownBytes(@Nullable ZnodeState znode) {
        return znode == null ? 0 : Math.min(znode.size(), ZnodeText.MAX_DIFF_BYTES);
    }

    private static HistoryJson.DiffEntry entry(Differences.Difference found, int valueBytes) {
        String change =
                found.before() == null ? "created" : found.after() == null ? "deleted" : "changed";
        return new HistoryJson.DiffEntry(
                found.path(),
                change,
                ZnodeText.json(found.before(), valueBytes),
                ZnodeText.json(found.after(), valueBytes),
                ZnodeText.diff(found.before(), found.after()));
    }
}
