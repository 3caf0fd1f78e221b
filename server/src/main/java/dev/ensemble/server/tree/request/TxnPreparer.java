package dev.ensemble.server.tree.request;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.AclRules;
import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.model.MemberLine;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.Session;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.tree.Owner;
import dev.ensemble.server.tree.ParentZnode;
import dev.ensemble.server.tree.Paths;
import dev.ensemble.server.tree.QuotaZnodes;
import dev.ensemble.server.tree.TenantZnodes;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.tree.ZnodeRecord;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;

/// Turns a write request into a transaction, or into a refusal, on the leader
/// (`PrepRequestProcessor` in ZooKeeper).
///
/// Immutable. If several checks would fail, clients depend on which error they get, so the order of
/// checks must stay as in ZooKeeper.
public final class TxnPreparer {
    /// Scheme of an ACL entry that stands for the identities of the client itself.
    private static final String AUTH = "auth";

    private final AclRules rules;
    private final Options options;

    /// Settings that decide which requests are refused.
    ///
    /// @param reconfigEnabled whether clients may change the ensemble's members
    /// @param extendedTypes whether TTL znodes are enabled
    /// @param enforceQuota whether a write that exceeds a hard limit is refused
    /// @param minVoters number of voters that must remain after a client's reconfig; 0 on a
    ///   standalone server, which cannot be reconfigured
    /// @param multiAddress whether a member may have several addresses
    public record Options(
            boolean reconfigEnabled,
            boolean extendedTypes,
            boolean enforceQuota,
            int minVoters,
            boolean multiAddress) {
        /// Settings with one address for each member.
        public Options(
                boolean reconfigEnabled,
                boolean extendedTypes,
                boolean enforceQuota,
                int minVoters) {
            this(reconfigEnabled, extendedTypes, enforceQuota, minVoters, false);
        }

        /// Settings of a standalone server.
        public Options(boolean reconfigEnabled, boolean extendedTypes, boolean enforceQuota) {
            this(reconfigEnabled, extendedTypes, enforceQuota, 0);
        }
    }

    /// Client that made the request, and the time of the transaction.
    private record Requester(long session, long attachZxid, List<Id> identities, long wallMillis) {}

    public TxnPreparer(AclRules rules, Options options) {
        this.rules = rules;
        this.options = options;
    }

    /// {@return the transaction for a request, or a refusal. Applying it to `outlook` cannot fail}
    ///
    /// @param attachZxid the session's `attachZxid` that the client's connection knows
    /// @param identities all identities of the connection
    /// @param wallMillis time for the transaction
    /// @param outlook the tree as it will be once all outstanding proposals are committed
    public Txn prepare(
            Request.Write request,
            long session,
            long attachZxid,
            List<Id> identities,
            long wallMillis,
            Tree outlook) {
        var requester = new Requester(session, attachZxid, identities, wallMillis);
        return switch (request) {
            case Request.Multi(List<Request.Write> parts) -> multi(parts, requester, outlook);
            case Request.Create create -> create(create, requester, outlook, false);
            case Request.Delete delete -> delete(delete, requester, outlook);
            case Request.SetData set -> setData(set, requester, outlook);
            case Request.SetAcl set -> setAcl(set, requester, outlook);
            case Request.Check _ -> new Txn.Refused(Code.UNIMPLEMENTED);
            case Request.CloseSession _ -> closeSession(requester, outlook);
            case Request.Reconfig _ ->
                    new Txn.Refused(
                            options.reconfigEnabled
                                    ? Code.UNIMPLEMENTED // In an ensemble: prepareReconfig.
                                    : Code.RECONFIG_DISABLED);
            case Request.MalformedWrite _ -> new Txn.Refused(Code.MARSHALLING_ERROR);
        };
    }

    /// {@return whether a request creates an ephemeral znode, if it is not refused}
    public static boolean isEphemeral(Request.Write request) {
        return switch (request) {
            case Request.Multi(List<Request.Write> parts) ->
                    parts.stream()
                            .anyMatch(part ->
                                    part instanceof Request.Create create
                                            && isEphemeral(create, true));
            case Request.Create create -> isEphemeral(create, false);
            default -> false;
        };
    }

    private static boolean isEphemeral(Request.Create create, boolean inMulti) {
        CreateMode mode = CreateMode.of(create, inMulti);
        return mode != null && mode.isEphemeral();
    }

    private Txn multi(List<Request.Write> parts, Requester requester, Tree outlook) {
        Code refusal = sessionRefusal(requester, outlook);
        // SESSION_MOVED answers the whole request, since the connection is closed anyway.
        if (refusal == Code.SESSION_MOVED || (refusal != null && parts.isEmpty())) {
            return new Txn.Refused(refusal);
        }
        List<Txn> txns = new ArrayList<>(parts.size());
        Tree before = outlook;
        for (int i = 0; i < parts.size(); i++) {
            Txn txn = preparePart(parts.get(i), requester, before);
            if (txn instanceof Txn.Refused(Code code)) {
                return code == Code.MARSHALLING_ERROR ? txn : refusedMulti(parts.size(), i, code);
            }
            txns.add(txn);
            if (i + 1 < parts.size()) {
                before = outlookAfter(txn, requester, before);
            }
        }
        return new Txn.Multi(List.copyOf(txns));
    }

    private Txn preparePart(Request.Write part, Requester requester, Tree outlook) {
        return switch (part) {
            case Request.Create create -> create(create, requester, outlook, true);
            case Request.Delete delete -> delete(delete, requester, outlook);
            case Request.SetData set -> setData(set, requester, outlook);
            case Request.Check check -> check(check, requester, outlook);
            case Request.SetAcl _,
                    Request.Multi _,
                    Request.CloseSession _,
                    Request.Reconfig _,
                    Request.MalformedWrite _ ->
                    new Txn.Refused(Code.MARSHALLING_ERROR);
        };
    }

    /// {@return the outlook for the next operation of a multi, after `txn`}
    private static Tree outlookAfter(Txn txn, Requester requester, Tree outlook) {
        var header = new TxnHeader(requester.session, 0, 0, 0, requester.wallMillis);
        return outlook.apply(outlook.zxid() + 1, header, txn).tree();
    }

    private static Txn refusedMulti(int parts, int failed, Code code) {
        List<Code> codes = new ArrayList<>(parts);
        for (int i = 0; i < parts; i++) {
            codes.add(i < failed ? Code.OK : i == failed ? code : Code.RUNTIME_INCONSISTENCY);
        }
        return new Txn.RefusedMulti(List.copyOf(codes));
    }

    private Txn create(Request.Create request, Requester requester, Tree outlook, boolean inMulti) {
        CreateMode mode = CreateMode.of(request, inMulti);
        if (mode == null) {
            return new Txn.Refused(Code.BAD_ARGUMENTS);
        }
        if (mode.isTtl() && !options.extendedTypes) {
            return new Txn.Refused(Code.UNIMPLEMENTED);
        }
        if (!mode.hasValidTtl(request)) {
            return new Txn.Refused(Code.BAD_ARGUMENTS);
        }
        Code refusal = sessionRefusal(requester, outlook);
        if (refusal != null) {
            return new Txn.Refused(refusal);
        }
        if (mode.isEphemeral() && outlook.session(requester.session) == null) {
            return new Txn.Refused(Code.EPHEMERAL_ON_LOCAL_SESSION);
        }
        String path = request.path();
        if (path == null) {
            return new Txn.Refused(Code.MARSHALLING_ERROR);
        }
        if (!hasParent(path)) {
            return new Txn.Refused(Code.BAD_ARGUMENTS);
        }
        List<Acl> acl = normalizedAcl(request.acl(), requester);
        if (acl == null) {
            return new Txn.Refused(Code.INVALID_ACL);
        }
        Object parent = outlook.find(path.substring(0, path.lastIndexOf('/')));
        if (parent == null) {
            return new Txn.Refused(Code.NO_NODE);
        }
        if (!permits(parent, Acl.CREATE, requester, outlook)) {
            return new Txn.Refused(Code.NO_AUTH);
        }
        String full =
                mode.isSequential()
                        ? path + sequentialSuffix(ParentZnode.of(parent).childrenCreated)
                        : path;
        if (!Paths.isValid(full)) {
            return new Txn.Refused(Code.BAD_ARGUMENTS);
        }
        if (outlook.find(full) != null) {
            return new Txn.Refused(Code.NODE_EXISTS);
        }
        if (Owner.isSession(ZnodeRecord.owner(ParentZnode.record(parent)))) {
            return new Txn.Refused(Code.NO_CHILDREN_FOR_EPHEMERALS);
        }
        if (exceedsQuota(full, 1, length(request.data()), outlook)) {
            return new Txn.Refused(Code.QUOTA_EXCEEDED);
        }
        return new Txn.Create(
                full,
                request.data(),
                TenantZnodes.aclBelow(full, acl, outlook),
                mode.owner(requester.session, request.ttl()));
    }

    private Txn delete(Request.Delete request, Requester requester, Tree outlook) {
        Code refusal = sessionRefusal(requester, outlook);
        if (refusal != null) {
            return new Txn.Refused(refusal);
        }
        String path = request.path();
        if (path == null) {
            return new Txn.Refused(Code.MARSHALLING_ERROR);
        }
        if (!hasParent(path) || Paths.isReserved(path)) {
            return new Txn.Refused(Code.BAD_ARGUMENTS);
        }
        Object parent = outlook.find(path.substring(0, path.lastIndexOf('/')));
        if (parent == null) {
            return new Txn.Refused(Code.NO_NODE);
        }
        if (!permits(parent, Acl.DELETE, requester, outlook)) {
            return new Txn.Refused(Code.NO_AUTH);
        }
        Object znode = outlook.find(path);
        if (znode == null) {
            return new Txn.Refused(Code.NO_NODE);
        }
        if (!isVersion(request.version(), ZnodeRecord.version(ParentZnode.record(znode)))) {
            return new Txn.Refused(Code.BAD_VERSION);
        }
        if (znode instanceof ParentZnode parentZnode && parentZnode.childCount > 0) {
            return new Txn.Refused(Code.NOT_EMPTY);
        }
        if (TenantZnodes.protects(outlook.acl(znode), rules, requester.identities)) {
            return new Txn.Refused(Code.NO_AUTH);
        }
        return new Txn.Delete(path);
    }

    private Txn setData(Request.SetData request, Requester requester, Tree outlook) {
        Code refusal = sessionRefusal(requester, outlook);
        if (refusal != null) {
            return new Txn.Refused(refusal);
        }
        String path = request.path();
        if (path == null || !Paths.isValid(path)) {
            return new Txn.Refused(Code.BAD_ARGUMENTS);
        }
        Object znode = outlook.find(path);
        if (znode == null) {
            return new Txn.Refused(Code.NO_NODE);
        }
        if (!permits(znode, Acl.WRITE, requester, outlook)) {
            return new Txn.Refused(Code.NO_AUTH);
        }
        byte[] record = ParentZnode.record(znode);
        int more = length(request.data()) - ZnodeRecord.dataLength(record);
        if (exceedsQuota(path, 0, more, outlook)) {
            return new Txn.Refused(Code.QUOTA_EXCEEDED);
        }
        int version = ZnodeRecord.version(record);
        if (!isVersion(request.version(), version)) {
            return new Txn.Refused(Code.BAD_VERSION);
        }
        return new Txn.SetData(path, request.data(), nextVersion(version));
    }

    private Txn setAcl(Request.SetAcl request, Requester requester, Tree outlook) {
        Code refusal = sessionRefusal(requester, outlook);
        if (refusal != null) {
            return new Txn.Refused(refusal);
        }
        String path = request.path();
        if (path == null || !Paths.isValid(path)) {
            return new Txn.Refused(Code.BAD_ARGUMENTS);
        }
        List<Acl> acl = normalizedAcl(request.acl(), requester);
        if (acl == null) {
            return new Txn.Refused(Code.INVALID_ACL);
        }
        Object znode = outlook.find(path);
        if (znode == null) {
            return new Txn.Refused(Code.NO_NODE);
        }
        if (!permits(znode, Acl.ADMIN, requester, outlook)) {
            return new Txn.Refused(Code.NO_AUTH);
        }
        int aversion = ParentZnode.aversion(znode);
        if (!isVersion(request.version(), aversion)) {
            return new Txn.Refused(Code.BAD_VERSION);
        }
        return new Txn.SetAcl(
                path, TenantZnodes.aclBelow(path, acl, outlook), nextVersion(aversion));
    }

    private Txn check(Request.Check request, Requester requester, Tree outlook) {
        Code refusal = sessionRefusal(requester, outlook);
        if (refusal != null) {
            return new Txn.Refused(refusal);
        }
        String path = request.path();
        if (path == null || !Paths.isValid(path)) {
            return new Txn.Refused(Code.BAD_ARGUMENTS);
        }
        Object znode = outlook.find(path);
        if (znode == null) {
            return new Txn.Refused(Code.NO_NODE);
        }
        if (!permits(znode, Acl.READ, requester, outlook)) {
            return new Txn.Refused(Code.NO_AUTH);
        }
        if (!isVersion(request.version(), ZnodeRecord.version(ParentZnode.record(znode)))) {
            return new Txn.Refused(Code.BAD_VERSION);
        }
        return new Txn.Check(path);
    }

    private Txn closeSession(Requester requester, Tree outlook) {
        Code refusal = sessionRefusal(requester, outlook);
        return refusal != null
                ? new Txn.Refused(refusal)
                : new Txn.CloseSession(outlook.ephemerals(requester.session));
    }

    /// {@return the transaction for a reconfig, or a refusal; see [#prepare]}
    ///
    /// @param members the leader's knowledge about the members
    public Txn prepareReconfig(
            Request.Reconfig request,
            long session,
            long attachZxid,
            List<Id> identities,
            Tree outlook,
            Reconfiguration.LeaderView members) {
        var requester = new Requester(session, attachZxid, identities, 0);
        Code refusal =
                options.reconfigEnabled
                        ? sessionRefusal(requester, outlook)
                        : Code.RECONFIG_DISABLED;
        if (refusal == null && options.minVoters == 0) {
            refusal = Code.UNIMPLEMENTED;
        }
        if (refusal == null && members.isPending()) {
            refusal = Code.RECONFIG_IN_PROGRESS;
        }
        QuorumConfig present = outlook.ensemble();
        if (refusal == null
                && request.curConfigId() != -1
                && request.curConfigId() != present.version()) {
            refusal = Code.BAD_VERSION;
        }
        return refusal != null
                ? new Txn.Refused(refusal)
                : reconfig(request, requester, outlook, members);
    }

    private Txn reconfig(
            Request.Reconfig request,
            Requester requester,
            Tree outlook,
            Reconfiguration.LeaderView members) {
        List<Acl> acl = outlook.acl(Paths.CONFIG);
        boolean isAllowed = acl != null && rules.permits(acl, Acl.WRITE, requester.identities);
        QuorumConfig next;
        try {
            next =
                    Reconfiguration.newConfiguration(
                            request, outlook.ensemble(), options.minVoters, options.multiAddress);
        } catch (MemberLine.UnsupportedIdException _) {
            // ZooKeeper accepts this myid, and so reports a missing permission first.
            return new Txn.Refused(isAllowed ? Code.BAD_ARGUMENTS : Code.NO_AUTH);
        } catch (IllegalArgumentException _) {
            return new Txn.Refused(Code.BAD_ARGUMENTS);
        }
        next = members.withIncarnations(next);
        if (!members.hasQuorum(next)) {
            return new Txn.Refused(Code.NEW_CONFIG_NO_QUORUM);
        }
        return isAllowed ? new Txn.Configure(next) : new Txn.Refused(Code.NO_AUTH);
    }

    /// {@return the reason why a connection may not close the session, or null if it may}
    public static @Nullable Code closeRefusal(long session, long attachZxid, Tree outlook) {
        return sessionRefusal(new Requester(session, attachZxid, List.of(), 0), outlook);
    }

    /// {@return the reason why a connection may not use its session, or null if it may}
    private static @Nullable Code sessionRefusal(Requester requester, Tree outlook) {
        Session session = outlook.session(requester.session);
        if (session == null) {
            return isLocal(requester) ? null : Code.SESSION_EXPIRED;
        }
        return session.attachZxid() == requester.attachZxid ? null : Code.SESSION_MOVED;
    }

    /// {@return whether this is a local session. The tree does not hold local sessions; the
    /// client's member has checked it}
    private static boolean isLocal(Requester requester) {
        return Session.isLocal(requester.session)
                && requester.attachZxid == Session.LOCAL_ATTACH_ZXID;
    }

    private static int length(byte @Nullable [] data) {
        return data == null ? 0 : data.length;
    }

    /// {@return whether a write exceeds a hard limit. Soft limits never refuse a write, and without
    /// `enforceQuota` only the limits of claimed znodes do}
    private boolean exceedsQuota(String path, int count, long bytes, Tree outlook) {
        if (outlook.quotaCount() == 0) {
            return false;
        }
        String governing = QuotaZnodes.governingPath(path, outlook);
        if (governing == null || outlook.find(QuotaZnodes.usagePath(governing)) == null) {
            return false;
        }
        if (!options.enforceQuota && !TenantZnodes.isClaimed(governing, outlook)) {
            return false;
        }
        var limits = QuotaZnodes.Text.of(outlook.data(QuotaZnodes.limitsPath(governing)));
        var usage = QuotaZnodes.Text.of(outlook.data(QuotaZnodes.usagePath(governing)));
        return exceeds(limits.countHardLimit(), usage.count(), count)
                || exceeds(limits.byteHardLimit(), usage.bytes(), bytes);
    }

    /// {@return whether a limit is exceeded}
    ///
    /// Only a value that the write changes is checked. A write that lowers the usage is refused too
    /// while it stays above the limit, as in ZooKeeper.
    private static boolean exceeds(long limit, long used, long more) {
        return limit > -1 && more != 0 && used + more > limit;
    }

    private boolean permits(Object znode, int perm, Requester requester, Tree outlook) {
        return rules.permits(outlook.acl(znode), perm, requester.identities);
    }

    /// {@return the ACL to store, or null if the given one is not valid}
    ///
    /// Removes duplicates, and replaces entries of the scheme `auth` by the client's identities.
    private @Nullable List<Acl> normalizedAcl(@Nullable List<Acl> acl, Requester requester) {
        if (acl == null || acl.isEmpty()) {
            return null;
        }
        List<Acl> fixed = new ArrayList<>(acl.size());
        for (Acl entry : new LinkedHashSet<>(acl)) {
            Id id = entry.id();
            if (id.scheme().equals(AUTH)) {
                int before = fixed.size();
                for (Id identity : requester.identities) {
                    if (rules.isAuthenticated(identity)) {
                        fixed.add(new Acl(entry.perms(), identity));
                    }
                }
                if (fixed.size() == before) {
                    return null;
                }
            } else if (id.equals(Id.ANYONE)) {
                fixed.add(entry);
            } else if (id.scheme().equals(Id.ANYONE.scheme()) || !rules.isValid(id)) {
                return null;
            } else {
                fixed.add(entry);
            }
        }
        return List.copyOf(fixed);
    }

    /// {@return whether the path contains a parent at all. The path as a whole is validated later}
    private static boolean hasParent(String path) {
        return path.indexOf('/') >= 0 && path.indexOf('\0') < 0;
    }

    /// {@return whether the version fits}
    ///
    /// @param expected version from the request; -1 for any
    private static boolean isVersion(int expected, int actual) {
        return expected == -1 || expected == actual;
    }

    /// {@return the version after this one. Skips -1, which means any version in a request}
    static int nextVersion(int version) {
        return version == -2 ? 0 : version + 1;
    }

    /// {@return the suffix of a sequential znode: the number with at least ten digits}
    private static String sequentialSuffix(int created) {
        String digits = Integer.toString(created);
        return "0".repeat(Math.max(0, 10 - digits.length())) + digits;
    }
}
