package dev.ensemble.server.admin;

import com.fasterxml.jackson.jr.ob.JSON;

import dev.ensemble.server.config.Config;
import dev.ensemble.server.http.HttpServer;
import dev.ensemble.server.http.JsonObject;
import dev.ensemble.server.loop.MemberStatus;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.status.StatusSource;
import dev.ensemble.server.store.BackupFile;
import dev.ensemble.server.store.versions.PinnedTree;
import dev.ensemble.server.tree.StateSource;
import dev.ensemble.server.tree.Tree;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/// Handles `POST /v1/backup`, which permits somebody else to read a backup, and `GET /v1/backup`,
/// whose answer is the backup (`docs/http-api.md`).
///
/// A backup is one version of the tree. Versions are immutable, so clients notice nothing while it
/// is written. Owned by the admin server's thread, which leaves the writing to another one.
public final class BackupHandler {
    public static final String PATH = "/v1/backup";

    /// Parameter of `GET` for a caller that cannot choose the member.
    public static final String ALLOW_LEADER = "allowLeader";

    private static final Logger LOG = LoggerFactory.getLogger(BackupHandler.class);
    private static final String BEARER = "Bearer ";

    /// Permission to read a backup: for a caller whose token has this hash, until this time.
    private record Permit(byte[] sha256, long untilNanos) {}

    /// Gives the tree of a backup.
    public interface TreeSource {
        /// {@return why there is no backup now; null if there is}
        HttpServer.@Nullable Response refusal();

        /// Returns whether another member should rather do the work.
        default boolean leadsOthers() {
            return false;
        }

        Tree tree();

        /// Holds the present tree for one backup.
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
    private final TokenAuthorization authorization;
    private final AtomicBoolean busy = new AtomicBoolean();
    private @Nullable Permit permit;

    /// Creates a handler for the backups of a running member.
    BackupHandler(StatusSource statusSource, TokenAuthorization authorization) {
        this(new MemberTree(statusSource), statusSource.config().myid(), authorization);
    }

    /// @param myid of the member that gives the backups
    public BackupHandler(TreeSource trees, int myid, TokenAuthorization authorization) {
        this.trees = trees;
        this.myid = myid;
        this.authorization = authorization;
    }

    public HttpServer.Response answer(HttpServer.Request request) {
        return switch (request.method()) {
            case "POST" -> permit(request);
            case "GET" -> read(request);
            default -> AdminServer.wrongMethod("GET or POST");
        };
    }

    private HttpServer.Response permit(HttpServer.Request request) {
        HttpServer.Response refusal = authorization.changeRefusal(request);
        if (refusal == null) {
            refusal = refusal(false);
        }
        if (refusal != null) {
            return refusal;
        }
        try {
            var wanted = PermitRequest.parse(JSON.std.mapFrom(request.body()), "sha256", "seconds");
            long nanos = TimeUnit.SECONDS.toNanos(wanted.seconds());
            permit =
                    new Permit(HexFormat.of().parseHex(wanted.sha256()), System.nanoTime() + nanos);
        } catch (IOException _) {
            return refused(400, "the body must be a JSON object");
        } catch (IllegalArgumentException e) {
            return refused(400, String.valueOf(e.getMessage()));
        }
        Tree tree = trees.tree();
        return HttpServer.Response.json(200, new JsonObject().put("zxid", Zxid.text(tree.zxid())));
    }

    private HttpServer.Response read(HttpServer.Request request) {
        HttpServer.Response refusal =
                isPermitted(request) ? null : authorization.changeRefusal(request);
        if (refusal == null) {
            refusal = refusal("true".equals(request.parameters().get(ALLOW_LEADER)));
        }
        if (refusal != null) {
            return refusal;
        }
        if (!busy.compareAndSet(false, true)) {
            return refused(429, "another backup is being read from this member");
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
                // Before the client sees the end, since it may ask for another one.
                busy.set(false);
            }
        });
    }

    private HttpServer.@Nullable Response refusal(boolean allowsLeader) {
        HttpServer.Response refusal = trees.refusal();
        return refusal == null && !allowsLeader && trees.leadsOthers()
                ? refused(409, "this member is the leader: take the backup from another member")
                : refusal;
    }

    private boolean isPermitted(HttpServer.Request request) {
        Permit current = permit;
        String header = request.authorization();
        return current != null
                && header != null
                && header.startsWith(BEARER)
                && System.nanoTime() - current.untilNanos() < 0
                && MessageDigest.isEqual(
                        current.sha256(),
                        HexFormat.of().parseHex(Config.sha256(header.substring(BEARER.length()))));
    }

    private static HttpServer.Response refused(int status, String reason) {
        return HttpServer.Response.json(status, new JsonObject().put("reason", reason));
    }

    /// The newest tree of a running member.
    private record MemberTree(StatusSource statusSource) implements TreeSource {
        @Override
        public HttpServer.@Nullable Response refusal() {
            String reason = statusSource.reasonNotReady();
            MemberStatus status = statusSource.latest();
            if (reason == null && status != null && !status.isInSync()) {
                reason = "out of sync";
            }
            if (reason != null || status == null) {
                return refused(503, "this member cannot provide a backup now: " + reason);
            }
            return null;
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
            return statusSource.parts().clients().tree();
        }

        @Override
        public HeldTree hold(int myid) {
            Tree tree = tree();
            var header = BackupFile.Header.of(tree, myid, System.currentTimeMillis());
            PinnedTree pinned = statusSource.parts().store().oldVersions().pin(tree, "backup");
            return new HeldTree(header, pinned, pinned::close);
        }
    }
}
