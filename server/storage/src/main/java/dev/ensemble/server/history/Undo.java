package dev.ensemble.server.history;

import dev.ensemble.server.store.history.HistoryView;
import dev.ensemble.server.store.history.ZnodeState;
import dev.ensemble.server.tree.Owner;
import dev.ensemble.server.tree.Paths;
import dev.ensemble.server.tree.request.Edit;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.Comparator;
import java.util.Map;

/// The steps that revert a subtree to a zxid. They are derived from history and these values alone,
/// so a plan needs no storage, survives a leader change, and can be applied again after an
/// interruption.
///
/// Missing znodes are created, including missing ancestors. Ephemeral znodes and `/zookeeper` are
/// never touched.
///
/// @param planZxid the version of the tree that the plan was made for
/// @param overwrite whether data, ACLs and kinds of existing znodes are reset
/// @param prune whether znodes that did not exist at `toZxid` are deleted
public record Undo(String path, long toZxid, long planZxid, boolean overwrite, boolean prune) {

    /// Why a znode that differs is left as it is.
    public enum Kept {
        CHANGED,
        NEWER,
        EPHEMERAL
    }

    /// Receives the steps of one window.
    public interface Steps {
        void edit(Edit edit);

        default void kept(Kept reason) {}

        /// Called for a znode whose kind has changed, whether or not a step resets it.
        default void otherKind(String path, ZnodeState then, ZnodeState now) {}

        /// Called for a step that must be skipped because its znode has changed since the plan.
        default void outdated(Edit edit) {}
    }

    /// Returns whether a step belongs to the first phase, which is applied children first. The
    /// other steps follow, parents first.
    ///
    /// A change of kind recreates a subtree. So it must follow all changes in that subtree, which
    /// would mistake it for a newer write, and precede the creates, which enlarge the subtree.
    public static boolean changesExisting(Edit edit) {
        return !(edit instanceof Edit.Create || edit instanceof Edit.RaiseCounter);
    }

    /// Reports the steps for the paths from `from` on that fit into `maxBytes` of heap.
    ///
    /// @param order see [#changesExisting]
    /// @return the first path of the next window; null after the last
    public @Nullable String steps(
            HistoryView view,
            Comparator<String> order,
            @Nullable String from,
            long maxBytes,
            Steps out)
            throws IOException {
        var scope = Scope.of(path, true);
        PastZnodes past =
                PastZnodes.loadWithLaterChanges(
                        view, toZxid, new PastZnodes.Window(scope, order, from, maxBytes));
        // A missing ancestor is only needed for a subtree that existed.
        boolean existed =
                !past.paths().stream().allMatch(scope::contains) && past.find(path, view) != null;
        var tenants = new PastTenants(view, past);
        for (Map.Entry<String, PastZnodes.Entry> each : past.entries().entrySet()) {
            String znode = each.getKey();
            if (!Paths.isSystem(znode) && (scope.contains(znode) || existed)) {
                decide(
                        znode,
                        each.getValue(),
                        tenants.translate(znode, each.getValue().then),
                        ZnodeState.of(view.tree(), znode),
                        scope.contains(znode),
                        out);
            }
        }
        return past.next();
    }

    private void decide(
            String znode,
            PastZnodes.Entry entry,
            @Nullable ZnodeState then,
            @Nullable ZnodeState now,
            boolean inScope,
            Steps out) {
        if (then == null) {
            if (now != null && prune && !now.isEphemeral()) {
                unlessOutdated(entry, new Edit.Delete(znode, now.version()), out);
            } else if (now != null && !now.isEphemeral()) {
                out.kept(Kept.NEWER);
            }
        } else if (now == null) {
            if (then.isEphemeral()) {
                out.kept(Kept.EPHEMERAL);
            } else {
                unlessOutdated(entry, restore(znode, then, entry), out);
            }
        } else if (!then.isEphemeral()) {
            // An application may have recreated the znode, with its sequence counter at 0.
            if (!now.isEphemeral() && entry.deletedChildrenCreated > now.childrenCreated()) {
                out.edit(new Edit.RaiseCounter(znode, entry.deletedChildrenCreated));
            }
            if (inScope) {
                reset(znode, entry, then, now, out);
            }
        }
    }

    private void reset(
            String znode, PastZnodes.Entry entry, ZnodeState then, ZnodeState now, Steps out) {
        boolean otherContent = !now.isEphemeral() && !then.hasContentOf(now);
        boolean otherKind = !then.hasKindOf(now);
        if (otherKind) {
            out.otherKind(znode, then, now);
        }
        if (!overwrite) {
            if (otherContent || otherKind) {
                out.kept(Kept.CHANGED);
            }
            return;
        }
        if (otherContent) {
            unlessOutdated(
                    entry, new Edit.Overwrite(znode, then.data(), then.acl(), now.aversion()), out);
        }
        if (otherKind) {
            var step = new Edit.SetKind(znode, then.owner());
            if (then.owner() == Owner.NONE) {
                out.edit(step); // Unlike a container or TTL, this cannot lose a newer value.
            } else {
                unlessOutdated(entry, step, out);
            }
        }
    }

    /// The counters continue from the deletion, not from `toZxid`. Clients have seen the numbers in
    /// between, and one version must not identify two values.
    private static Edit restore(String znode, ZnodeState then, PastZnodes.Entry entry) {
        int version =
                entry.deletedVersion > Math.max(0, then.version())
                        ? entry.deletedVersion + 1
                        : then.version();
        return new Edit.Create(
                znode,
                then.data(),
                then.acl(),
                then.owner(),
                version,
                Math.max(then.childrenCreated(), entry.deletedChildrenCreated));
    }

    private void unlessOutdated(PastZnodes.Entry entry, Edit edit, Steps out) {
        if (entry.changedZxid > planZxid) {
            out.outdated(edit);
        } else {
            out.edit(edit);
        }
    }
}
