package dev.ensemble.server.mirror;

import dev.ensemble.server.admin.AdminToken;
import dev.ensemble.server.admin.Authenticator;
import dev.ensemble.server.admin.BackupHandler;
import dev.ensemble.server.admin.Router;
import dev.ensemble.server.admin.api.AdminJson.Cutover;
import dev.ensemble.server.admin.api.AdminJson.MirrorState;
import dev.ensemble.server.admin.api.Route;
import dev.ensemble.server.admin.query.QueryFailure;
import dev.ensemble.server.config.Config;
import dev.ensemble.server.config.Endpoint;
import dev.ensemble.server.files.FileProblem;
import dev.ensemble.server.http.HttpServer;
import dev.ensemble.server.http.Json;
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

/// The admin port of a mirror: health, status, backups, and the cutover (`docs/http-api.md`).
final class MirrorAdmin implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(MirrorAdmin.class);

    private final MirrorNode mirror;
    private final Config config;
    private final HttpServer server;
    private final AtomicBoolean cutting = new AtomicBoolean();
    private final LastQuorum lastQuorum = new LastQuorum(System::nanoTime);

    MirrorAdmin(MirrorNode mirror, Config config) throws StartFailure {
        this.mirror = mirror;
        this.config = config;

        Config.Admin admin = config.admin();
        try {
            Path file = admin.access().tokenFile();
            this.server =
                    router(file == null ? null : AdminToken.write(file))
                            .listen(config, TlsKeys.forAdmin(config.tls()));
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

    private Router router(@Nullable String token) {
        var authenticator =
                new Authenticator(
                        () -> config, token, config.membership().declared()::id, () -> null);
        var router = new Router(() -> config, authenticator, "a mirror does not have this path");
        for (Route probe : List.of(Route.LIVEZ, Route.STARTUPZ, Route.READYZ)) {
            router.addForAnyMethod(
                    probe,
                    probe.path()::equals,
                    _ ->
                            Router.done(
                                    Router.probe(probe == Route.READYZ ? reasonNotReady() : null)));
        }
        router.add(Route.MIRROR, _ -> HttpServer.Response.json(status()));
        router.addAsync(Route.CUT, this::cut);
        new BackupHandler(new BackupSource(), config.myid(), authenticator).addTo(router);
        return router;
    }

    /// Returns null if clients are served. The old and the new ensemble are one until the cutover.
    private @Nullable String reasonNotReady() {
        String reason = mirror.follower().progress().reason();
        if (reason == null && !mirror.clients().unopenedPorts().isEmpty()) {
            reason = "another program uses the client port";
        }
        return reason == null ? null : "this mirror serves no clients: " + reason;
    }

    private MirrorState status() {
        MirrorFollower.Progress progress = mirror.follower().progress();
        ObserverLink.Mirrored mirrored = mirror.follower().mirrored();
        Tree tree = mirrored.tree();
        boolean follows = progress.phase() == MirrorFollower.Phase.MIRRORING;
        MirrorSource leader = progress.leader();
        String problem = mirror.storeProblem();
        return new MirrorState(
                progress.phase().name().toLowerCase(Locale.ROOT),
                leader == null ? null : leader.toString(),
                mirrored.epoch(),
                Zxid.text(tree.zxid()),
                follows ? lag(tree.zxid(), progress.proposed()) : null,
                mirrored.digest().text(),
                Zxid.text(mirror.storedZxid()),
                Math.max(tree.znodeCount(), progress.copied()),
                tree.sessionCount(),
                mirror.clients().server().stats().connections(),
                cutting.get(),
                problem == null ? progress.reason() : problem);
    }

    /// Returns how many of the transactions that the leader had proposed at its last heartbeat are
    /// missing here.
    private static long lag(long here, long proposed) {
        return Zxid.epoch(here) == Zxid.epoch(proposed)
                ? Math.max(0, proposed - here)
                : Zxid.counter(proposed);
    }

    private CompletionStage<HttpServer.Response> cut(HttpServer.Request request) {
        String port = request.parameters().getOrDefault("clientPort", "0");
        if (!port.matches("[0-9]{1,5}") || Integer.parseInt(port) > 0xffff) {
            throw new QueryFailure(400, "clientPort=" + port + " is not a port");
        }
        String wait = request.parameters().getOrDefault("whenStopped", "0");
        if (!wait.matches("[0-9]{1,2}")) {
            throw new QueryFailure(
                    400, "whenStopped=" + wait + " is not a time from 0 to 99 seconds");
        }
        if (!cutting.compareAndSet(false, true)) {
            throw new QueryFailure(409, "another cutover is in progress");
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

    /// @param waitSeconds how long to wait for ZooKeeper to lose its quorum; 0 if its servers keep
    ///   running without clients
    private HttpServer.Response cut(MirrorCut.Options options, int waitSeconds) {
        String note = null;
        ObserverLink.Proposed proposed = null;
        try {
            mirror.storeNewest(); // Leaves little to store during the cutover.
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
            return rejected(425, "" + e.getMessage());
        } catch (MirrorCut.NotReadyException e) {
            cutting.set(false);
            return rejected(409, "" + e.getMessage());
        } catch (InterruptedException | RuntimeException e) {
            cutting.set(false);
            LOG.atError().setCause(e).log("the cutover failed; nothing was changed");
            return rejected(500, "internal error; nothing was changed");
        }
        try {
            MirrorData.Ended ended = mirror.cut(proposed);
            mirror.cutSealed();
            List<String> servers =
                    mirror.follower().sources().stream()
                            .map(each -> new Endpoint(each.host(), each.clientPort()).toString())
                            .toList();
            return lastAnswer(
                    new Cutover(Zxid.text(ended.last()), Zxid.text(ended.first()), note, servers));
        } catch (IOException | RuntimeException e) {
            LOG.atError().setCause(e).log("the cutover was interrupted; a restart continues it");
            mirror.ended().complete(ExitCode.UNEXPECTED_ERROR);
            return rejected(
                    500,
                    "the cutover was interrupted: "
                            + e.getMessage()
                            + ". Start the mirror again before any ZooKeeper server");
        }
    }

    /// Returns where this member must be able to listen for other members.
    private List<InetSocketAddress> ownAddresses() {
        return config.membership().standalone()
                ? List.of()
                : ServerSockets.required(ListenAddresses.forMembers(config, config.self()));
    }

    /// The process continues as a member once the caller has its response.
    private HttpServer.Response lastAnswer(Cutover body) {
        return HttpServer.Response.stream(
                new HttpServer.BodySource() {
                    @Override
                    public void writeTo(OutputStream out) throws IOException {
                        out.write((Json.indented(body) + "\n").getBytes(StandardCharsets.UTF_8));
                    }

                    @Override
                    public void ended() {
                        mirror.cutAnswered();
                    }
                });
    }

    private static HttpServer.Response rejected(int status, String reason) {
        return new QueryFailure(status, reason).toResponse();
    }

    /// The mirrored tree for a backup, complete like that of a member.
    private final class BackupSource implements BackupHandler.TreeSource {
        @Override
        public void requireAvailable() {
            if (mirror.follower().mirrored().tree().zxid() == Zxid.NONE) {
                throw new QueryFailure(503, "nothing was mirrored yet");
            }
        }

        @Override
        public Tree tree() {
            ObserverLink.Mirrored now = mirror.follower().mirrored();
            return ZooKeeperImport.complete(now.tree(), now.epoch(), config.myid()).tree();
        }
    }
}
