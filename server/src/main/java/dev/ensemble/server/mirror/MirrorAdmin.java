package dev.ensemble.server.mirror;

import dev.ensemble.server.admin.AdminServer;
import dev.ensemble.server.admin.AdminToken;
import dev.ensemble.server.admin.BackupHandler;
import dev.ensemble.server.admin.HostCheck;
import dev.ensemble.server.admin.TokenAuthorization;
import dev.ensemble.server.config.Config;
import dev.ensemble.server.config.Endpoint;
import dev.ensemble.server.files.FileProblem;
import dev.ensemble.server.http.HttpServer;
import dev.ensemble.server.http.JsonObject;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.node.ListenAddresses;
import dev.ensemble.server.node.TlsKeys;
import dev.ensemble.server.process.ExitCode;
import dev.ensemble.server.process.StartFailure;
import dev.ensemble.server.transport.ServerSockets;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.zookeeper.files.ZooKeeperImport;
import dev.ensemble.server.zookeeper.quorum.ObserverLink;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/// The admin port of a mirror: health, status, backups, and the cut (`docs/http-api.md`).
final class MirrorAdmin implements AutoCloseable {
    static final String STATUS = "/v1/mirror";
    static final String CUT = "/v1/mirror:cut";

    private static final Logger LOG = LoggerFactory.getLogger(MirrorAdmin.class);

    private final MirrorNode mirror;
    private final Config config;
    private final TokenAuthorization authorization;
    private final BackupHandler backups;
    private final HostCheck hostCheck;
    private final HttpServer server;
    private final AtomicBoolean cutting = new AtomicBoolean();
    private final LastQuorum lastQuorum = new LastQuorum(System::nanoTime);

    MirrorAdmin(MirrorNode mirror, Config config) throws StartFailure {
        this.mirror = mirror;
        this.config = config;
        this.hostCheck = new HostCheck(() -> config);
        Config.Admin admin = config.admin();
        try {
            Path file = admin.tokenFile();
            this.authorization =
                    new TokenAuthorization(
                            config,
                            file == null ? null : AdminToken.write(file),
                            () -> config.membership().declared().id());
            this.backups = new BackupHandler(new BackupSource(), config.myid(), authorization);
            this.server =
                    new HttpServer(
                            "admin-http",
                            admin.endpoint().toSocketAddress(),
                            admin.idleTimeoutMillis(),
                            this::answer,
                            TlsKeys.forAdmin(config.tls()),
                            config.tls().admin() != Config.Https.ONLY);
        } catch (IOException e) {
            throw new StartFailure(
                    ExitCode.ADMIN_SERVER_FAILED,
                    "admin.serverPort="
                            + admin.endpoint().port()
                            + " cannot be opened: "
                            + FileProblem.describe(e)
                            + ". ZooKeeper's AdminServer on this host may be using it: set another"
                            + " admin.serverPort",
                    e);
        }
    }

    int port() {
        return server.port();
    }

    @Override
    public void close() {
        server.close();
    }

    private CompletionStage<HttpServer.Response> answer(HttpServer.Request request) {
        return switch (request.path()) {
            case "/livez", "/startupz" -> done(HttpServer.Response.text(200, "ok"));
            case "/readyz" -> done(ready());
            case STATUS ->
                    done(request.isGet() ? statusFor(request) : AdminServer.wrongMethod("GET"));
            case CUT ->
                    request.method().equals("POST")
                            ? cut(request)
                            : done(AdminServer.wrongMethod("POST"));
            case BackupHandler.PATH -> done(backups.answer(request));
            default -> done(HttpServer.Response.text(404, "a mirror does not have this path"));
        };
    }

    private static CompletionStage<HttpServer.Response> done(HttpServer.Response response) {
        return CompletableFuture.completedStage(response);
    }

    /// {@return whether clients are served. The old and the new ensemble are one until the cut}
    private HttpServer.Response ready() {
        String reason = mirror.follower().progress().reason();
        if (reason == null && !mirror.clients().unopenedPorts().isEmpty()) {
            reason = "another program uses the client port";
        }
        return reason == null
                ? HttpServer.Response.text(200, "ok")
                : HttpServer.Response.text(503, "this mirror serves no clients: " + reason);
    }

    private HttpServer.Response statusFor(HttpServer.Request request) {
        HttpServer.Response refusal = hostCheck.browserRefusal(request);
        return refusal != null ? refusal : HttpServer.Response.json(200, status());
    }

    private JsonObject status() {
        MirrorFollower.Progress progress = mirror.follower().progress();
        ObserverLink.Mirrored mirrored = mirror.follower().mirrored();
        Tree tree = mirrored.tree();
        boolean follows = progress.phase() == MirrorFollower.Phase.MIRRORING;
        MirrorSource leader = progress.leader();
        String problem = mirror.storeProblem();
        return new JsonObject()
                .put("state", progress.phase().name().toLowerCase(Locale.ROOT))
                .put("leader", leader == null ? null : leader.toString())
                .put("epoch", mirrored.epoch())
                .put("zxid", Zxid.text(tree.zxid()))
                .put("lag", follows ? lag(tree.zxid(), progress.proposed()) : null)
                .put("digest", mirrored.digest().text())
                .put("stored", Zxid.text(mirror.storedZxid()))
                .put("znodes", Math.max(tree.znodeCount(), progress.copied()))
                .put("sessions", tree.sessionCount())
                .put("clients", mirror.clients().server().stats().connections())
                .put("cutting", cutting.get())
                .put("reason", problem == null ? progress.reason() : problem);
    }

    /// {@return how many transactions the leader had proposed at its last heartbeat that are not
    /// here}
    private static long lag(long here, long proposed) {
        return Zxid.epoch(here) == Zxid.epoch(proposed)
                ? Math.max(0, proposed - here)
                : Zxid.counter(proposed);
    }

    private CompletionStage<HttpServer.Response> cut(HttpServer.Request request) {
        HttpServer.Response refusal = authorization.changeRefusal(request);
        if (refusal != null) {
            return done(refusal);
        }
        String port = request.parameters().getOrDefault("clientPort", "0");
        if (!port.matches("[0-9]{1,5}") || Integer.parseInt(port) > 0xffff) {
            return done(refused(400, "clientPort=" + port + " is not a port"));
        }
        String wait = request.parameters().getOrDefault("whenStopped", "0");
        if (!wait.matches("[0-9]{1,2}")) {
            return done(
                    refused(400, "whenStopped=" + wait + " is not a time from 0 to 99 seconds"));
        }
        if (!cutting.compareAndSet(false, true)) {
            return done(refused(409, "another cutover is in progress"));
        }
        int waitSeconds = Integer.parseInt(wait);
        var options =
                new MirrorCut.Options(
                        Integer.parseInt(port),
                        "true".equals(request.parameters().get("ignoreDigest")),
                        request.isConnected());
        var answer = new CompletableFuture<HttpServer.Response>();
        Thread.ofPlatform()
                .name("mirror-cut")
                .start(() -> answer.complete(cut(options, waitSeconds)));
        return answer;
    }

    /// @param waitSeconds how long to wait for the end of ZooKeeper's quorum; 0 if its servers go
    ///   on without clients
    private HttpServer.Response cut(MirrorCut.Options options, int waitSeconds) {
        String note = null;
        ObserverLink.Proposed proposed = null;
        try {
            mirror.storeNewest(); // What is left to store during the cut takes no time.
            var cut = new MirrorCut(mirror.follower(), mirror.clients(), ownAddresses(), options);
            if (waitSeconds == 0) {
                note = cut.prepare();
            } else {
                String firstNote = cut.noteAboutDigest();
                proposed = cut.takeWhenStopped(lastQuorum, TimeUnit.SECONDS.toNanos(waitSeconds));
                note = firstNote;
            }
        } catch (MirrorCut.StillRunningException e) {
            cutting.set(false);
            return refused(425, "" + e.getMessage());
        } catch (MirrorCut.NotReadyException e) {
            cutting.set(false);
            return refused(409, "" + e.getMessage());
        } catch (InterruptedException | RuntimeException e) {
            cutting.set(false);
            LOG.atError().setCause(e).log("the cutover failed; nothing was changed");
            return refused(500, "internal error; nothing was changed");
        }
        try {
            MirrorData.Ended ended = mirror.cut(proposed);
            mirror.cutSealed();
            return lastAnswer(
                    new JsonObject()
                            .put("last", Zxid.text(ended.last()))
                            .put("first", Zxid.text(ended.first()))
                            .put("note", note)
                            .put(
                                    "servers",
                                    mirror.follower().sources().stream()
                                            .map(each ->
                                                    new Endpoint(each.host(), each.clientPort())
                                                            .toString())
                                            .toList()));
        } catch (IOException | RuntimeException e) {
            LOG.atError().setCause(e).log("the cutover was interrupted; a restart continues it");
            mirror.ended().complete(ExitCode.UNEXPECTED_ERROR);
            return refused(
                    500,
                    "the cutover was interrupted: "
                            + e.getMessage()
                            + ". Start the mirror again before any ZooKeeper server");
        }
    }

    /// {@return where this member must be able to listen for other members}
    private List<InetSocketAddress> ownAddresses() {
        return config.membership().standalone()
                ? List.of()
                : ServerSockets.required(ListenAddresses.forMembers(config, config.self()));
    }

    /// The process goes on as a member once the caller has its answer.
    private HttpServer.Response lastAnswer(JsonObject body) {
        return HttpServer.Response.stream(
                new HttpServer.BodySource() {
                    @Override
                    public void writeTo(OutputStream out) throws IOException {
                        out.write((body + "\n").getBytes(StandardCharsets.UTF_8));
                    }

                    @Override
                    public void ended() {
                        mirror.cutAnswered();
                    }
                });
    }

    private static HttpServer.Response refused(int status, @Nullable String reason) {
        return HttpServer.Response.json(status, new JsonObject().put("reason", reason));
    }

    /// The mirrored tree for a backup, complete like that of a member.
    private final class BackupSource implements BackupHandler.TreeSource {
        @Override
        public HttpServer.@Nullable Response refusal() {
            return mirror.follower().mirrored().tree().zxid() == Zxid.NONE
                    ? refused(503, "nothing was mirrored yet")
                    : null;
        }

        @Override
        public Tree tree() {
            ObserverLink.Mirrored now = mirror.follower().mirrored();
            return ZooKeeperImport.complete(now.tree(), now.epoch(), config.myid()).tree();
        }
    }
}
