package dev.ensemble.server.admin;

import dev.ensemble.server.admin.api.AdminJson.BackupPermit;
import dev.ensemble.server.admin.api.Route;
import dev.ensemble.server.admin.query.QueryFailure;
import dev.ensemble.server.http.HttpServer;
import dev.ensemble.server.loop.MemberStatus;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.status.StatusSource;
import dev.ensemble.server.store.BackupFile;
import dev.ensemble.server.store.history.PinnedTree;
import dev.ensemble.server.tree.StateSource;
import dev.ensemble.server.tree.Tree;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.concurrent.atomic.AtomicBoolean;

/// Handles `POST /v1/backup`, which issues a permit to read a backup, and `GET /v1/backup`, which
/// streams the backup (`docs/http-api.md`).
///
/// A backup is one immutable version of the tree, so writing it does not affect clients. Owned by
/// the admin server's thread; another thread writes the backup.
public final class BackupHandler {
    /// Parameter of `GET` for a caller that cannot choose the member.
    public static final String ALLOW_LEADER = "allowLeader";

    private static final Logger LOG = LoggerFactory.getLogger(BackupHandler.class);

    /// Supplies the tree to back up.
    public interface TreeSource {
        /// @throws QueryFailure if a backup is currently impossible
        void requireAvailable();

        /// Returns whether the backup is better taken from another member.
        default boolean leadsOthers() {
            return false;
        }

        Tree tree();

        /// Retains the current tree for one backup.
        default HeldTree hold(int myid) {
            Tree tree = tree();
            return new HeldTree(
                    BackupFile.Header.of(tree, myid, System.currentTimeMillis()), tree, () -> {});
        }
    }

    /// The content of a backup that is being sent.
    public record HeldTree(BackupFile.Header header, StateSource state, Runnable release) {}

    private final TreeSource trees;
    private final int myid;
    private final Permits permits;
    private final AtomicBoolean busy = new AtomicBoolean();

    public BackupHandler(TreeSource trees, int myid, Authenticator authenticator) {
        this.trees = trees;
        this.myid = myid;
        this.permits = authenticator.permits();
    }

    public void addTo(Router router) {
        router.add(Route.PERMIT_BACKUP, this::permit);
        router.add(Route.READ_BACKUP, this::read);
    }

    private HttpServer.Response permit(HttpServer.Request request) {
        requireAvailable(false);
        permits.issue(
                Permits.Purpose.BACKUP, PermitRequest.parse(Route.PERMIT_BACKUP, request.body()));
        return HttpServer.Response.json(new BackupPermit(Zxid.text(trees.tree().zxid())));
    }

    private HttpServer.Response read(HttpServer.Request request) {
        requireAvailable("true".equals(request.parameters().get(ALLOW_LEADER)));
        if (!busy.compareAndSet(false, true)) {
            throw new QueryFailure(429, "another backup is being read from this member");
        }
        HeldTree held = trees.hold(myid);
        LOG.atInfo()
                .addKeyValue("zxid", Zxid.text(held.header().zxid()))
                .addKeyValue("to", request.remote())
                .log("sending a backup");
        return HttpServer.Response.stream(out -> {
            try {
                BackupFile.write(held.header(), held.state(), out);
            } finally {
                held.release().run();
                // Cleared before the client sees the end, since it may then request another backup.
                busy.set(false);
            }
        });
    }

    private void requireAvailable(boolean allowsLeader) {
        trees.requireAvailable();
        if (!allowsLeader && trees.leadsOthers()) {
            throw new QueryFailure(
                    409, "this member is the leader: take the backup from another member");
        }
    }

    /// The newest tree of a running member.
    record MemberTree(StatusSource statusSource) implements TreeSource {
        @Override
        public void requireAvailable() {
            String reason = statusSource.reasonNotReady();
            MemberStatus status = statusSource.latest();
            if (reason == null && status != null && !status.isInSync()) {
                reason = "out of sync";
            }
            if (reason != null || status == null) {
                throw new QueryFailure(503, "this member cannot provide a backup now: " + reason);
            }
        }

        @Override
        public boolean leadsOthers() {
            MemberStatus status = statusSource.latest();
            return status != null
                    && status.isLeader()
                    && status.configuration().voters().size() > 1;
        }

        @Override
        public Tree tree() {
            return statusSource.tree();
        }

        @Override
        public HeldTree hold(int myid) {
            Tree tree = tree();
            var header = BackupFile.Header.of(tree, myid, System.currentTimeMillis());
            PinnedTree pinned = statusSource.storage().oldVersions().pin(tree, "backup");
            return new HeldTree(header, pinned, pinned::close);
        }
    }
}
