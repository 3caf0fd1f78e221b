package dev.ensemble.server.tree.request;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.Session;
import dev.ensemble.server.model.SizeEstimates;
import dev.ensemble.server.model.Stat;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.tree.Owner;
import dev.ensemble.server.tree.ParentZnode;
import dev.ensemble.server.tree.Paths;
import dev.ensemble.server.tree.StateChange;
import dev.ensemble.server.tree.Subtree;
import dev.ensemble.server.tree.Tree;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/// Edits that become one transaction. Each is checked like a client's write, so ACLs, quotas and
/// the rules for tenants apply.
///
/// @param identities what ACLs are checked against
/// @param stamp identifies the writer, see [ClientStamp]
/// @param planZxid the version of the tree that an undo was planned on; [#NO_PLAN] for plain edits.
///   An undo skips a step that fails, whereas one failing plain edit rejects its whole batch
public record EditBatch(List<Edit> edits, List<Id> identities, String stamp, long planZxid) {
    public static final long NO_PLAN = Long.MAX_VALUE;

    static final int MAX_EDITS = 500;
    static final int MAX_BYTES = 60_000;

    /// Edits have no session. A local session needs no entry in the tree.
    private static final long SESSION = Session.localId(0, 0);

    /// @param txn null if there is nothing to propose
    /// @param codes one for each edit that was tried
    public record Decision(@Nullable Txn txn, List<Code> codes) {}

    /// Takes the edits for one transaction from an iterator. A change of kind is always the last
    /// one, since its size is unknown here.
    public static List<Edit> take(Iterator<? extends Edit> edits) {
        var some = new ArrayList<Edit>();
        for (long bytes = 0; edits.hasNext() && some.size() < MAX_EDITS && bytes < MAX_BYTES; ) {
            Edit edit = edits.next();
            some.add(edit);
            bytes +=
                    edit.dataBytes()
                            + SizeEstimates.of(new Txn.SetAcl(edit.path(), aclOf(edit), 0));
            if (edit instanceof Edit.SetKind) {
                break;
            }
        }
        return some;
    }

    private static List<Acl> aclOf(Edit edit) {
        return switch (edit) {
            case Edit.Create create -> create.acl();
            case Edit.Overwrite overwrite -> overwrite.acl();
            default -> List.of();
        };
    }

    public Decision decide(TxnPreparer preparer, Tree outlook, long wallMillis) {
        return new Draft(this, preparer, outlook, wallMillis).decide();
    }

    /// The transaction so far, with the tree as it will be afterwards.
    private static final class Draft {
        private final EditBatch batch;
        private final TxnPreparer preparer;
        private final long wallMillis;
        private final List<Txn> parts = new ArrayList<>();

        /// Counters to set at the end of the transaction, after the creates have raised them.
        private final Map<String, Txn.SetCounters> counters = new LinkedHashMap<>();

        private Tree tree;

        Draft(EditBatch batch, TxnPreparer preparer, Tree outlook, long wallMillis) {
            this.batch = batch;
            this.preparer = preparer;
            this.tree = outlook;
            this.wallMillis = wallMillis;
        }

        Decision decide() {
            var codes = new ArrayList<Code>();
            for (Edit edit : batch.edits) {
                Code code = Paths.isSystem(edit.path()) ? Code.BAD_ARGUMENTS : add(edit);
                codes.add(code);
                if (code != Code.OK && !isUndo()) {
                    return new Decision(null, codes);
                }
            }
            counters.values().forEach(this::setCounters);
            return new Decision(parts.isEmpty() ? null : new Txn.Multi(List.copyOf(parts)), codes);
        }

        private boolean isUndo() {
            return batch.planZxid != NO_PLAN;
        }

        private Code add(Edit edit) {
            return switch (edit) {
                case Edit.Create create -> create(create);
                case Edit.SetData(String path, byte[] data, int version) ->
                        write(new Request.SetData(path, data, version));
                case Edit.Overwrite overwrite -> overwrite(overwrite);
                case Edit.SetKind(String path, long owner) -> setKind(path, owner);
                case Edit.Delete(String path, int version) -> {
                    Code code = isUndo() ? checkUnchanged(path) : Code.OK;
                    yield code == Code.OK ? write(new Request.Delete(path, version)) : code;
                }
                case Edit.RaiseCounter(String path, int created) -> {
                    Stat stat = tree.stat(path);
                    if (stat != null && childrenCreated(path) < created) {
                        apply(new Txn.SetCounters(path, created, stat.version()));
                    }
                    yield stat == null ? Code.NO_NODE : Code.OK;
                }
            };
        }

        /// A restored child has used its sequence number already, so it leaves the counter of a
        /// restored parent as it is. A parent that survived counts it like any other create:
        /// clients have seen its `cversion`, which must not fall.
        private Code create(Edit.Create edit) {
            String parent = Paths.parent(edit.path());
            Stat above = tree.stat(parent);
            int before = above == null ? 0 : childrenCreated(parent);
            Code code = write(request(edit));
            if (code == Code.OK && above != null && above.czxid() > batch.planZxid) {
                counters.putIfAbsent(parent, new Txn.SetCounters(parent, before, above.version()));
            }
            if (code == Code.OK && isUndo()) {
                counters.put(
                        edit.path(),
                        new Txn.SetCounters(edit.path(), edit.childrenCreated(), edit.version()));
            }
            return code;
        }

        private static Request.Create request(Edit.Create edit) {
            if (Owner.isTtl(edit.owner())) {
                return new Request.Create(
                        Request.CreateOp.TTL,
                        edit.path(),
                        edit.data(),
                        edit.acl(),
                        5,
                        Owner.ttlMillis(edit.owner()));
            }
            boolean isContainer = edit.owner() == Owner.CONTAINER;
            return new Request.Create(
                    isContainer ? Request.CreateOp.CONTAINER : Request.CreateOp.CREATE,
                    edit.path(),
                    edit.data(),
                    edit.acl(),
                    isContainer ? 4 : 0,
                    0);
        }

        private void setCounters(Txn.SetCounters wanted) {
            Stat stat = tree.stat(wanted.path());
            if (stat != null) {
                int created = Math.max(wanted.childrenCreated(), stat.numChildren());
                if (created != childrenCreated(wanted.path())
                        || wanted.version() != stat.version()) {
                    parts.add(new Txn.SetCounters(wanted.path(), created, wanted.version()));
                }
            }
        }

        private Code overwrite(Edit.Overwrite edit) {
            String path = edit.path();
            Code code = checkUnchanged(path);
            if (code != Code.OK) {
                return code;
            }
            if (Objects.requireNonNull(tree.stat(path)).aversion() != edit.aversion()) {
                return Code.BAD_VERSION;
            }
            Txn data =
                    Arrays.equals(edit.data(), tree.data(path))
                            ? null
                            : prepare(new Request.SetData(path, edit.data(), -1));
            Txn acl =
                    edit.acl().equals(tree.acl(path))
                            ? null
                            : prepare(new Request.SetAcl(path, edit.acl(), -1));
            List<Txn> both = Stream.of(data, acl).filter(Objects::nonNull).toList();
            for (Txn part : both) {
                if (part instanceof Txn.Rejected(Code rejection)) {
                    return rejection;
                }
            }
            both.forEach(this::apply);
            return Code.OK;
        }

        /// Keeps the current data, so only a znode that was created since the plan is a conflict.
        private Code setKind(String path, long owner) {
            Stat stat = tree.stat(path);
            if (stat == null || stat.czxid() > batch.planZxid) {
                return stat == null ? Code.NO_NODE : Code.BAD_VERSION;
            }
            if (!Replacement.isPossible(tree, path)) {
                if (!Replacement.canPin(tree, path, owner)) {
                    return Code.NOT_EMPTY;
                }
                apply(Replacement.pin(tree.storedZnode(path)));
                return Code.OK;
            }
            Tree before = tree;
            int partsBefore = parts.size();
            List<StateChange.PutZnode> childrenFirst =
                    Subtree.paths(before, path).map(before::storedZnode).toList();
            childrenFirst.forEach(each -> apply(new Txn.Delete(each.path())));
            StateChange.PutZnode top = childrenFirst.getLast();
            Code code = write(request(new Edit.Create(path, top.data(), top.acl(), owner, 0, 0)));
            if (code != Code.OK) {
                tree = before;
                parts.subList(partsBefore, parts.size()).clear();
                return code;
            }
            childrenFirst.reversed().stream().skip(1).map(Replacement::create).forEach(this::apply);
            childrenFirst.forEach(each ->
                    Replacement.restoreCounters(each, each.path().equals(path))
                            .forEach(this::apply));
            return Code.OK;
        }

        /// A tenant's znode is managed by the operator, so an undo never changes it.
        private Code checkUnchanged(String path) {
            Stat stat = tree.stat(path);
            if (stat == null) {
                return Code.NO_NODE;
            }
            if (tree.tenants().at(path) != null) {
                return Code.INVALID_ACL;
            }
            return stat.mzxid() > batch.planZxid ? Code.BAD_VERSION : Code.OK;
        }

        private int childrenCreated(String path) {
            return ParentZnode.of(Objects.requireNonNull(tree.find(path))).childrenCreated;
        }

        private Code write(Request.Write request) {
            Txn txn = prepare(request);
            if (txn instanceof Txn.Rejected(Code code)) {
                return code;
            }
            apply(txn);
            return Code.OK;
        }

        private Txn prepare(Request.Write request) {
            return preparer.prepare(
                    request,
                    SESSION,
                    Session.LOCAL_ATTACH_ZXID,
                    batch.identities,
                    wallMillis,
                    tree);
        }

        private void apply(Txn part) {
            parts.add(part);
            tree = tree.apply(tree.zxid() + 1, new TxnHeader(0, 0, 0, 0, wallMillis), part).tree();
        }
    }
}
