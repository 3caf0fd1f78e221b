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
import dev.ensemble.server.tree.Owner;
import dev.ensemble.server.tree.ParentZnode;
import dev.ensemble.server.tree.Paths;
import dev.ensemble.server.tree.Tenant;
import dev.ensemble.server.tree.TenantZnodes;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.tree.TreeDraft;
import dev.ensemble.server.tree.ZnodeRecord;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;

/// Turns a write request into a transaction, or into a rejection, on the leader
/// (`PrepRequestProcessor` in ZooKeeper).
///
/// Immutable. If several checks would fail, clients depend on which error they get, so the order of
/// checks must stay as in ZooKeeper.
public final class TxnPreparer {
    /// Scheme of an ACL entry that stands for the identities of the client itself.
    private static final String AUTH = "auth";

    /// Maximum number of entries for other identities that a tenant may put into an ACL. Each
    /// request on the znode scans them.
    private static final int MAX_SHARED_ACL_ENTRIES = 100;

    private static final Comparator<Acl> ACL_ORDER =
            Comparator.comparingInt(Acl::perms)
                    .thenComparing(entry -> entry.id().id())
                    .thenComparing(entry -> entry.id().scheme());

    private final AclRules rules;
    private final Options options;

    /// Settings that decide which requests are rejected.
    ///
    /// @param reconfigEnabled whether clients may change the ensemble's members
    /// @param extendedTypes whether TTL znodes are enabled
    /// @param enforceQuota whether a write that exceeds a hard limit is rejected
    /// @param minVoters number of voters that must remain after a client's reconfig; 0 on a
    ///   standalone server, which cannot be reconfigured
    /// @param multiAddress whether a member may have several addresses
    /// @param tenantsOnly whether only the superuser may write outside the znodes of tenants
    public record Options(
            boolean reconfigEnabled,
            boolean extendedTypes,
            boolean enforceQuota,
            int minVoters,
            boolean multiAddress,
            boolean tenantsOnly) {
        /// Settings with one address for each member.
        public Options(
                boolean reconfigEnabled,
                boolean extendedTypes,
                boolean enforceQuota,
                int minVoters) {
            this(reconfigEnabled, extendedTypes, enforceQuota, minVoters, false, false);
        }

        /// Settings of a standalone server.
        public Options(boolean reconfigEnabled, boolean extendedTypes, boolean enforceQuota) {
            this(reconfigEnabled, extendedTypes, enforceQuota, 0);
        }
    }

    /// Client that made the request, and the time of the transaction.
    private record Requester(long session, long attachZxid, AccessCheck access, long wallMillis) {}

    public TxnPreparer(AclRules rules, Options options) {
        this.rules = rules;
        this.options = options;
    }

    /// Returns the transaction for a request, or a rejection. Applying it to `outlook` cannot fail.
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
        var requester =
                new Requester(session, attachZxid, new AccessCheck(rules, identities), wallMillis);
        return switch (request) {
            case Request.Multi(List<Request.Write> parts) -> multi(parts, requester, outlook);
            case Request.Create create -> create(create, requester, outlook, false);
            case Request.Delete delete -> delete(delete, requester, outlook);
            case Request.SetData set -> setData(set, requester, outlook);
            case Request.SetAcl set -> setAcl(set, requester, outlook);
            case Request.Check _ -> new Txn.Rejected(Code.UNIMPLEMENTED);
            case Request.CloseSession _ -> closeSession(requester, outlook);
            case Request.Reconfig _ ->
                    new Txn.Rejected(
                            options.reconfigEnabled
                                    ? Code.UNIMPLEMENTED // In an ensemble: prepareReconfig.
                                    : Code.RECONFIG_DISABLED);
            case Request.MalformedWrite _ -> new Txn.Rejected(Code.MARSHALLING_ERROR);
        };
    }

    /// Returns whether a request creates an ephemeral znode, if it is not rejected.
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
        Code rejection = sessionRejection(requester, outlook);
        // SESSION_MOVED fails the whole request, since the connection is closed anyway.
        if (rejection == Code.SESSION_MOVED || (rejection != null && parts.isEmpty())) {
            return new Txn.Rejected(rejection);
        }
        List<Txn> txns = new ArrayList<>(parts.size());
        var draft = new TreeDraft(outlook, requester.session, requester.wallMillis);
        Tree before = outlook;
        for (int i = 0; i < parts.size(); i++) {
            Txn txn = preparePart(parts.get(i), requester, before);
            if (txn instanceof Txn.Rejected(Code code)) {
                return code == Code.MARSHALLING_ERROR ? txn : rejectedMulti(parts.size(), i, code);
            }
            txns.add(txn);
            if (i + 1 < parts.size()) {
                before = draft.apply(txn, options.enforceQuota);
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
                    new Txn.Rejected(Code.MARSHALLING_ERROR);
        };
    }

    private static Txn rejectedMulti(int parts, int failed, Code code) {
        List<Code> codes = new ArrayList<>(parts);
        for (int i = 0; i < parts; i++) {
            codes.add(i < failed ? Code.OK : i == failed ? code : Code.RUNTIME_INCONSISTENCY);
        }
        return new Txn.RejectedMulti(List.copyOf(codes));
    }

    private Txn create(Request.Create request, Requester requester, Tree outlook, boolean inMulti) {
        CreateMode mode = CreateMode.of(request, inMulti);
        if (mode == null) {
            return new Txn.Rejected(Code.BAD_ARGUMENTS);
        }
        if (mode.isTtl() && !options.extendedTypes) {
            return new Txn.Rejected(Code.UNIMPLEMENTED);
        }
        if (!mode.hasValidTtl(request)) {
            return new Txn.Rejected(Code.BAD_ARGUMENTS);
        }
        Code rejection = sessionRejection(requester, outlook);
        if (rejection != null) {
            return new Txn.Rejected(rejection);
        }
        if (mode.isEphemeral() && outlook.session(requester.session) == null) {
            return new Txn.Rejected(Code.EPHEMERAL_ON_LOCAL_SESSION);
        }
        String path = request.path();
        if (path == null) {
            return new Txn.Rejected(Code.MARSHALLING_ERROR);
        }
        if (!hasParent(path)) {
            return new Txn.Rejected(Code.BAD_ARGUMENTS);
        }
        List<Acl> acl = normalizedAcl(request.acl(), requester);
        if (acl == null) {
            return new Txn.Rejected(Code.INVALID_ACL);
        }
        String parentPath = path.substring(0, path.lastIndexOf('/'));
        Object parent = outlook.find(parentPath);
        if (parent == null) {
            return new Txn.Rejected(Code.NO_NODE);
        }
        if (!mayChange(parentPath, parent, Acl.CREATE, requester, outlook)) {
            return new Txn.Rejected(Code.NO_AUTH);
        }
        String full =
                mode.isSequential()
                        ? path + sequentialSuffix(ParentZnode.of(parent).childrenCreated)
                        : path;
        if (!Paths.isValid(full) || QuotaCheck.isOversizedQuotaText(full, length(request.data()))) {
            return new Txn.Rejected(Code.BAD_ARGUMENTS);
        }
        if (outlook.find(full) != null) {
            return new Txn.Rejected(Code.NODE_EXISTS);
        }
        if (Owner.isSession(ZnodeRecord.owner(ParentZnode.record(parent)))) {
            return new Txn.Rejected(Code.NO_CHILDREN_FOR_EPHEMERALS);
        }
        long owner = mode.owner(requester.session, request.ttl());
        return withinLimits(new Txn.Create(full, request.data(), acl, owner), requester, outlook);
    }

    /// Returns a create with the ACL to store, or a rejection if it exceeds a limit.
    private Txn withinLimits(Txn.Create create, Requester requester, Tree outlook) {
        String path = create.path();
        int dataBytes = length(create.data());
        Tenant tenant = outlook.tenants().containing(path);
        if (tenant == null) {
            return exceedsQuota(path, 1, dataBytes, outlook)
                    ? new Txn.Rejected(Code.QUOTA_EXCEEDED)
                    : create;
        }
        List<Acl> acl = requester.access.restricted(create.acl(), tenant);
        if (isTooLong(acl, tenant)) {
            return new Txn.Rejected(Code.INVALID_ACL);
        }
        long metadataBytes = TenantZnodes.metadataBytes(path, acl, create.owner());
        return QuotaCheck.exceedsShare(tenant, 1, dataBytes, metadataBytes, outlook)
                ? new Txn.Rejected(Code.QUOTA_EXCEEDED)
                : new Txn.Create(path, create.data(), acl, create.owner());
    }

    private static boolean isTooLong(List<Acl> acl, Tenant tenant) {
        return acl.size() > MAX_SHARED_ACL_ENTRIES
                && acl.stream().filter(entry -> !tenant.identities().contains(entry.id())).count()
                        > MAX_SHARED_ACL_ENTRIES;
    }

    private Txn delete(Request.Delete request, Requester requester, Tree outlook) {
        Code rejection = sessionRejection(requester, outlook);
        if (rejection != null) {
            return new Txn.Rejected(rejection);
        }
        String path = request.path();
        if (path == null) {
            return new Txn.Rejected(Code.MARSHALLING_ERROR);
        }
        if (!hasParent(path) || Paths.isReserved(path)) {
            return new Txn.Rejected(Code.BAD_ARGUMENTS);
        }
        String parentPath = path.substring(0, path.lastIndexOf('/'));
        Object parent = outlook.find(parentPath);
        if (parent == null) {
            return new Txn.Rejected(Code.NO_NODE);
        }
        if (!mayChange(parentPath, parent, Acl.DELETE, requester, outlook)) {
            return new Txn.Rejected(Code.NO_AUTH);
        }
        Object znode = outlook.find(path);
        if (znode == null) {
            return new Txn.Rejected(Code.NO_NODE);
        }
        if (!isVersion(request.version(), ZnodeRecord.version(ParentZnode.record(znode)))) {
            return new Txn.Rejected(Code.BAD_VERSION);
        }
        if (znode instanceof ParentZnode parentZnode && parentZnode.childCount > 0) {
            return new Txn.Rejected(Code.NOT_EMPTY);
        }
        // Whoever may delete children of its parent could otherwise delete an empty tenant.
        if (outlook.tenants().at(path) != null && !requester.access.isSuperuser()) {
            return new Txn.Rejected(Code.NO_AUTH);
        }
        return new Txn.Delete(path);
    }

    private Txn setData(Request.SetData request, Requester requester, Tree outlook) {
        Code rejection = sessionRejection(requester, outlook);
        if (rejection != null) {
            return new Txn.Rejected(rejection);
        }
        String path = request.path();
        if (path == null || !Paths.isValid(path)) {
            return new Txn.Rejected(Code.BAD_ARGUMENTS);
        }
        Object znode = outlook.find(path);
        if (znode == null) {
            return new Txn.Rejected(Code.NO_NODE);
        }
        if (!mayChange(path, znode, Acl.WRITE, requester, outlook)) {
            return new Txn.Rejected(Code.NO_AUTH);
        }
        if (QuotaCheck.isOversizedQuotaText(path, length(request.data()))) {
            return new Txn.Rejected(Code.BAD_ARGUMENTS);
        }
        byte[] record = ParentZnode.record(znode);
        int more = length(request.data()) - ZnodeRecord.dataLength(record);
        Tenant tenant = outlook.tenants().containing(path);
        if (tenant == null
                ? exceedsQuota(path, 0, more, outlook)
                : QuotaCheck.exceedsShare(tenant, 0, more, 0, outlook)) {
            return new Txn.Rejected(Code.QUOTA_EXCEEDED);
        }
        int version = ZnodeRecord.version(record);
        if (!isVersion(request.version(), version)) {
            return new Txn.Rejected(Code.BAD_VERSION);
        }
        return new Txn.SetData(path, request.data(), nextVersion(version));
    }

    private Txn setAcl(Request.SetAcl request, Requester requester, Tree outlook) {
        Code rejection = sessionRejection(requester, outlook);
        if (rejection != null) {
            return new Txn.Rejected(rejection);
        }
        String path = request.path();
        if (path == null || !Paths.isValid(path)) {
            return new Txn.Rejected(Code.BAD_ARGUMENTS);
        }
        List<Acl> acl = normalizedAcl(request.acl(), requester);
        if (acl == null) {
            return new Txn.Rejected(Code.INVALID_ACL);
        }
        Object znode = outlook.find(path);
        if (znode == null) {
            return new Txn.Rejected(Code.NO_NODE);
        }
        if (!mayChange(path, znode, Acl.ADMIN, requester, outlook)) {
            return new Txn.Rejected(Code.NO_AUTH);
        }
        int aversion = ParentZnode.aversion(znode);
        if (!isVersion(request.version(), aversion)) {
            return new Txn.Rejected(Code.BAD_VERSION);
        }
        Tenant tenant = outlook.tenants().containing(path);
        // The superuser may replace the ACL of a tenant's own znode, which ends the tenancy.
        if (tenant != null && !tenant.path().equals(path)) {
            acl = tenant.restrict(acl);
            if (isTooLong(acl, tenant)) {
                return new Txn.Rejected(Code.INVALID_ACL);
            }
            long more = TenantZnodes.aclBytes(acl) - TenantZnodes.aclBytes(outlook.acl(znode));
            if (QuotaCheck.exceedsShare(tenant, 0, 0, more, outlook)) {
                return new Txn.Rejected(Code.QUOTA_EXCEEDED);
            }
        }
        return new Txn.SetAcl(path, acl, nextVersion(aversion));
    }

    private Txn check(Request.Check request, Requester requester, Tree outlook) {
        Code rejection = sessionRejection(requester, outlook);
        if (rejection != null) {
            return new Txn.Rejected(rejection);
        }
        String path = request.path();
        if (path == null || !Paths.isValid(path)) {
            return new Txn.Rejected(Code.BAD_ARGUMENTS);
        }
        Object znode = outlook.find(path);
        if (znode == null) {
            return new Txn.Rejected(Code.NO_NODE);
        }
        if (!requester.access.permits(path, znode, Acl.READ, outlook)) {
            return new Txn.Rejected(Code.NO_AUTH);
        }
        if (!isVersion(request.version(), ZnodeRecord.version(ParentZnode.record(znode)))) {
            return new Txn.Rejected(Code.BAD_VERSION);
        }
        return new Txn.Check(path);
    }

    private Txn closeSession(Requester requester, Tree outlook) {
        Code rejection = sessionRejection(requester, outlook);
        return rejection != null
                ? new Txn.Rejected(rejection)
                : new Txn.CloseSession(outlook.ephemerals(requester.session));
    }

    /// Returns the transaction for a reconfig, or a rejection; see [#prepare].
    ///
    /// @param members the leader's knowledge about the members
    public Txn prepareReconfig(
            Request.Reconfig request,
            long session,
            long attachZxid,
            List<Id> identities,
            Tree outlook,
            Reconfiguration.LeaderView members) {
        var requester = new Requester(session, attachZxid, new AccessCheck(rules, identities), 0);
        Code rejection =
                options.reconfigEnabled
                        ? sessionRejection(requester, outlook)
                        : Code.RECONFIG_DISABLED;
        if (rejection == null && options.minVoters == 0) {
            rejection = Code.UNIMPLEMENTED;
        }
        if (rejection == null && members.isPending()) {
            rejection = Code.RECONFIG_IN_PROGRESS;
        }
        QuorumConfig present = outlook.ensemble();
        if (rejection == null
                && request.curConfigId() != -1
                && request.curConfigId() != present.version()) {
            rejection = Code.BAD_VERSION;
        }
        return rejection != null
                ? new Txn.Rejected(rejection)
                : reconfig(request, requester, outlook, members);
    }

    private Txn reconfig(
            Request.Reconfig request,
            Requester requester,
            Tree outlook,
            Reconfiguration.LeaderView members) {
        List<Acl> acl = outlook.acl(Paths.CONFIG);
        boolean isAllowed =
                acl != null && rules.permits(acl, Acl.WRITE, requester.access.identities());
        QuorumConfig next;
        try {
            next =
                    Reconfiguration.newConfiguration(
                            request, outlook.ensemble(), options.minVoters, options.multiAddress);
        } catch (MemberLine.UnsupportedIdException _) {
            // ZooKeeper accepts this myid, and so reports a missing permission first.
            return new Txn.Rejected(isAllowed ? Code.BAD_ARGUMENTS : Code.NO_AUTH);
        } catch (IllegalArgumentException _) {
            return new Txn.Rejected(Code.BAD_ARGUMENTS);
        }
        next = members.withIncarnations(next);
        if (!members.hasQuorum(next)) {
            return new Txn.Rejected(Code.NEW_CONFIG_NO_QUORUM);
        }
        return isAllowed ? new Txn.Configure(next) : new Txn.Rejected(Code.NO_AUTH);
    }

    /// Returns the reason why a connection may not close the session, or null if it may.
    public static @Nullable Code closeRejection(long session, long attachZxid, Tree outlook) {
        Session known = outlook.session(session);
        if (known == null) {
            // The tree does not hold local sessions; the client's member has checked it.
            boolean isLocal = Session.isLocal(session) && attachZxid == Session.LOCAL_ATTACH_ZXID;
            return isLocal ? null : Code.SESSION_EXPIRED;
        }
        return known.attachZxid() == attachZxid ? null : Code.SESSION_MOVED;
    }

    /// Returns the reason why a connection may not use its session, or null if it may.
    private static @Nullable Code sessionRejection(Requester requester, Tree outlook) {
        return closeRejection(requester.session, requester.attachZxid, outlook);
    }

    private static int length(byte @Nullable [] data) {
        return data == null ? 0 : data.length;
    }

    /// Returns whether a write outside tenants is rejected for a quota. Soft limits never reject.
    private boolean exceedsQuota(String path, int count, long bytes, Tree outlook) {
        return options.enforceQuota && QuotaCheck.exceedsQuota(path, count, bytes, outlook);
    }

    private boolean mayChange(
            String path, Object znode, int perm, Requester requester, Tree outlook) {
        return (options.tenantsOnly && outlook.tenants().containing(path) == null)
                ? requester.access.isSuperuser()
                : requester.access.permits(path, znode, perm, outlook);
    }

    /// Returns the ACL to store, or null if the given one is invalid.
    ///
    /// Removes duplicates, and replaces entries of the scheme `auth` with the client's identities.
    private @Nullable List<Acl> normalizedAcl(@Nullable List<Acl> acl, Requester requester) {
        if (acl == null || acl.isEmpty()) {
            return null;
        }
        List<Acl> fixed = new ArrayList<>(acl.size());
        for (Acl entry : distinct(acl)) {
            Id id = entry.id();
            if (id.scheme().equals(AUTH)) {
                int before = fixed.size();
                for (Id identity : requester.access.identities()) {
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

    /// Uses no hash set: a client could choose entries with equal hash codes.
    private static List<Acl> distinct(List<Acl> acl) {
        if (acl.size() == 1) {
            return acl;
        }
        var seen = new TreeSet<>(ACL_ORDER);
        return acl.stream().filter(seen::add).toList();
    }

    /// Returns whether the path contains a parent at all. The path as a whole is validated later.
    private static boolean hasParent(String path) {
        return path.indexOf('/') >= 0 && path.indexOf('\0') < 0;
    }

    /// Returns whether the version matches.
    ///
    /// @param expected version from the request; -1 for any
    private static boolean isVersion(int expected, int actual) {
        return expected == -1 || expected == actual;
    }

    /// Returns the transaction that sets the ACL of an existing znode, without any check.
    static Txn setAcl(String path, List<Acl> acl, Tree outlook) {
        int aversion = Objects.requireNonNull(outlook.stat(path)).aversion();
        return new Txn.SetAcl(path, acl, nextVersion(aversion));
    }

    /// Returns the version after this one. Skips -1, which means any version in a request.
    static int nextVersion(int version) {
        return version == -2 ? 0 : version + 1;
    }

    /// Returns the suffix of a sequential znode: the number with at least ten digits.
    private static String sequentialSuffix(int created) {
        String digits = Integer.toString(created);
        return "0".repeat(Math.max(0, 10 - digits.length())) + digits;
    }
}
