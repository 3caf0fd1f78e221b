package dev.ensemble.server.diagnosis;

import dev.ensemble.server.admin.query.Query;
import dev.ensemble.server.diagnosis.api.TreePage;
import dev.ensemble.server.diagnosis.api.Units;
import dev.ensemble.server.model.Stat;
import dev.ensemble.server.tree.Paths;
import dev.ensemble.server.tree.ZnodeView;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;

/// `GET /v1/tree`: one page of a znode's children, with the sizes of their subtrees.
///
/// Children are stored unordered, so each page scans all of them and keeps the first ones after the
/// cursor. Runs on the query thread.
final class TreeRoute {
    /// Long names end a page early.
    private static final int MAX_PAGE_CHARS = 1 << 20;

    private enum Order {
        NAME,
        ZNODES,
        BYTES,
        MODIFIED,
        SEQUENCE;

        long rank(ZnodeView child, String name, boolean isReadable) {
            return switch (this) {
                case NAME -> 0;
                case ZNODES -> isReadable ? -child.subtreeZnodes() : 0;
                case BYTES -> isReadable ? -child.subtreeBytes() : 0;
                case MODIFIED -> isReadable ? -child.modifiedMillis() : 0;
                case SEQUENCE -> Recipe.sequenceOf(name);
            };
        }

        /// Returns whether the order reveals something about a child, which needs its permission.
        boolean readsChildren() {
            return this != NAME && this != SEQUENCE;
        }
    }

    private record Row(RankedName position, ZnodeView znode) {}

    private final SubtreeGrowth growth;

    public TreeRoute(SubtreeGrowth growth) {
        this.growth = growth;
    }

    public TreePage answer(Query query, PathAccess access) {
        String path = query.znodePath("path");
        Order order = query.choice("sort", Order.NAME);
        String filter = Objects.requireNonNullElse(query.parameter("filter"), "");
        RankedName after = RankedName.after(query);
        var first =
                new FirstRows<Row>(
                        Comparator.comparing(Row::position), query.integer("limit", 200, 1, 1000));
        ZnodeView parent = access.require(path);
        var deadline = new Deadline(90);
        var matching = new AtomicInteger();
        parent.visitChildren(child -> {
            String name = child.name();
            if (name.contains(filter)) {
                matching.incrementAndGet();
                var position =
                        new RankedName(
                                order.rank(
                                        child,
                                        name,
                                        order.readsChildren()
                                                && (access.seesEverything()
                                                        || access.mayRead(
                                                                Paths.child(path, name), child))),
                                name);
                if (position.isAfter(after)) {
                    first.offer(new Row(position, child));
                }
            }
            return deadline.allowsItem();
        });
        var children = new ArrayList<TreePage.Entry>();
        String next = first.next(row -> row.position().cursor());
        long chars = 0;
        for (Row row : first.list()) {
            children.add(entry(Paths.child(path, row.znode().name()), row.znode(), access));
            chars += 2L * children.getLast().path().length();
            if (chars > MAX_PAGE_CHARS) {
                next = row.position().cursor();
                break;
            }
        }
        long nowMillis = System.currentTimeMillis();
        List<TreePage.Change> changes = growth.largestChanges(access, path);
        return new TreePage(
                path,
                Units.hex(access.tree().zxid()),
                nowMillis,
                entry(path, parent, access),
                matching.get(),
                children,
                next,
                !deadline.hasPassed(),
                changes,
                SubtreeGrowth.findings(changes, nowMillis));
    }

    private TreePage.Entry entry(String path, ZnodeView znode, PathAccess access) {
        if (!access.mayRead(path, znode)) {
            return new TreePage.Entry(
                    znode.name(), path, "persistent", false, 0, 0, 0, 0, 0, null, null);
        }
        Stat stat = znode.stat();
        TreePage.Change change = growth.change(access.tree(), path);
        return new TreePage.Entry(
                znode.name(),
                path,
                ZnodeRoutes.kindOf(znode),
                true,
                stat.numChildren(),
                znode.subtreeZnodes(),
                znode.subtreeBytes(),
                stat.dataLength(),
                stat.mtime(),
                change == null ? null : Long.valueOf(change.znodes()),
                change == null ? null : Long.valueOf(change.bytes()));
    }
}
