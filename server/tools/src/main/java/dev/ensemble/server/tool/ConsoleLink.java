package dev.ensemble.server.tool;

import dev.ensemble.server.admin.AdminToken;
import dev.ensemble.server.admin.api.AdminJson.CallerInfo;
import dev.ensemble.server.admin.api.AdminJson.ConsolePermit;
import dev.ensemble.server.admin.api.Route;
import dev.ensemble.server.config.Config;
import dev.ensemble.server.config.InvalidConfig;
import dev.ensemble.server.http.Json;
import dev.ensemble.server.http.JsonObject;
import dev.ensemble.server.tls.TlsFailure;
import dev.ensemble.server.tool.common.AdminClient;
import dev.ensemble.server.tool.common.AdminOptions;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;

/// `ensemble console`: obtains a permit from a member and prints the link that carries it.
@Command(
        name = "console",
        description = {
            "Prints a link to the web console of a running member.",
            "The link signs in one browser, which can then read every znode until the link's time"
                    + " is up."
        },
        mixinStandardHelpOptions = true)
public final class ConsoleLink implements Callable<Integer> {
    private static final int MAX_MINUTES = 60;

    @Mixin private AdminOptions admin = new AdminOptions();

    @Option(
            names = "--write",
            description =
                    "Also allows edits and undo. The member must set admin.tokenMayWrite=true.")
    private boolean write;

    @Option(
            names = "--minutes",
            paramLabel = "N",
            description = "How long the access lasts: 1 to 60 minutes, 60 by default.")
    private int minutes = MAX_MINUTES;

    /// For the kubectl plugin, which passes only the hash of the secret: the arguments of a command
    /// in a pod appear in the API server's audit log.
    @Option(names = "--sha256", hidden = true)
    private @Nullable String secretHash;

    /// With `--sha256`: the secret goes into a link. Otherwise it is usable without an exchange,
    /// which the plugin's other commands need, including those of earlier releases.
    @Option(names = "--single-use", hidden = true)
    private boolean singleUse;

    /// With `--sha256`: the permit is for `kubectl ensemble rebalance`.
    @Option(names = "--rebalance", hidden = true)
    private boolean rebalance;

    /// Returns the link to the console of a member.
    ///
    /// @param root the URL of its admin port, without a slash at the end
    public static String of(String root, String secret) {
        // In the fragment, which a browser sends to no server or proxy.
        return root + "/console/#/overview?permit=" + secret;
    }

    /// Returns a new link to the member with this configuration file, which allows writes if the
    /// member does.
    public static String ofLocalMember(Path config) throws InvalidConfig, TlsFailure, IOException {
        AdminClient client = AdminClient.ofLocalMembers(List.of(config));
        boolean mayWrite = Json.parse(CallerInfo.class, client.get(Route.CALLER.path())).mayWrite();
        return newLink(client, MAX_MINUTES, mayWrite);
    }

    @Override
    public Integer call() {
        return admin.run(client -> {
            if (minutes < 1 || minutes > MAX_MINUTES) {
                throw new InvalidConfig(
                        "invalid --minutes '" + minutes + "': expected 1 to " + MAX_MINUTES);
            }
            if (secretHash != null) {
                JsonObject request = request(secretHash, minutes, write);
                // Earlier releases reject these fields, even if they are false.
                if (!singleUse) {
                    request.put("reusable", true);
                }
                if (rebalance) {
                    request.put("rebalance", true);
                }
                issue(client, request);
                return;
            }
            String link = newLink(client, minutes, write);
            System.out.println(
                    admin.isJson()
                            ? new JsonObject()
                                    .put("url", link)
                                    .put("write", write)
                                    .put("minutes", minutes)
                                    .toString()
                            : link);
        });
    }

    private static String newLink(AdminClient client, int minutes, boolean write)
            throws InvalidConfig, TlsFailure, IOException {
        String secret = AdminToken.newSecret();
        if (!issue(client, request(Config.sha256(secret), minutes, write))) {
            throw new IOException("the console is disabled on this member: admin.console=false");
        }
        return of(client.lastRoot(), secret);
    }

    private static JsonObject request(String hash, int minutes, boolean write) {
        return new JsonObject()
                .put("sha256", hash)
                .put("seconds", minutes * 60)
                .put("write", write);
    }

    /// Returns whether the member serves the console.
    private static boolean issue(AdminClient client, JsonObject request)
            throws InvalidConfig, TlsFailure, IOException {
        String reply = client.post(Route.PERMITS.path(), request.toString());
        return Json.parse(ConsolePermit.class, reply).console();
    }
}
