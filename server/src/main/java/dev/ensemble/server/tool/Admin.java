package dev.ensemble.server.tool;

import com.fasterxml.jackson.jr.ob.JSON;

import dev.ensemble.server.admin.ChangeHandler;
import dev.ensemble.server.config.Config;
import dev.ensemble.server.config.InvalidConfig;
import dev.ensemble.server.files.FileProblem;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.process.ExitCode;
import dev.ensemble.server.tls.TlsFailure;
import dev.ensemble.server.tool.adminport.AdminResponse;
import dev.ensemble.server.tool.common.CommandFailure;
import dev.ensemble.server.tool.common.JvmOptions;
import dev.ensemble.server.tool.common.MyidOption;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/// `ensemble admin`: changes of the whole ensemble, requested from the member on this host.
@Command(
        name = "admin",
        description = {
            "Changes the members or the feature level of a running ensemble.",
            "Run it on the leader's host. Its configuration file must set admin.tokenFile."
        },
        mixinStandardHelpOptions = true)
final class Admin {
    /// The member that receives a request.
    static final class Target {
        @Option(
                names = "--config",
                paramLabel = "FILE",
                required = true,
                description = "The configuration file of the running leader.")
        private Path file = Path.of("zoo.cfg");
    }

    private interface Change {
        /// Returns what to print.
        String make() throws InvalidConfig, TlsFailure, IOException;
    }

    @Command(
            name = "apply-members",
            description =
                    "Makes the server.N lines of the file the committed membership: adds and"
                        + " removes members, and changes their roles and addresses. New voters must"
                        + " be running.",
            mixinStandardHelpOptions = true)
    int applyMembers(@Mixin Target target, @Mixin MyidOption myid) {
        return run(() -> {
            Config config = Config.load(target.file, myid.value(), JvmOptions.ofZooKeeper());
            if (config.membership().standalone()) {
                throw new InvalidConfig(
                        target.file
                                + " describes a standalone server: add the server.N lines of all"
                                + " members and restart it");
            }
            QuorumConfig declared = config.membership().declared();
            if (!(ask(target, "GET", "/v1/status", "").get("configuration")
                    instanceof Map<?, ?> committed)) {
                throw new IOException("the member is still starting");
            }
            List<String> joining =
                    declared.members().values().stream()
                            .map(each -> "server." + each.myid() + "=" + each.text())
                            .toList();
            List<Integer> leaving =
                    memberIds(committed).stream()
                            .filter(id -> !declared.members().containsKey(id))
                            .toList();
            Object version = Objects.requireNonNull(committed.get("version"));
            String body =
                    JSON.std.asString(
                            Map.of("joining", joining, "leaving", leaving, "version", version));
            return "committed members: "
                    + memberIds(ask(target, "POST", ChangeHandler.MEMBERS, body));
        });
    }

    @Command(
            name = "raise-feature-level",
            description =
                    "Enables the features of this release now instead of after a day. Members"
                            + " cannot be rolled back to an older release afterwards.",
            mixinStandardHelpOptions = true)
    int raiseFeatureLevel(@Mixin Target target) {
        return run(() ->
                "feature level: "
                        + ask(target, "POST", ChangeHandler.FEATURE_LEVEL, "").get("level"));
    }

    private static int run(Change change) {
        try {
            System.out.println(change.make());
            return ExitCode.NORMAL.number();
        } catch (InvalidConfig e) {
            return CommandFailure.print(ExitCode.INVALID_INVOCATION, e.getMessage());
        } catch (IOException | TlsFailure e) {
            return CommandFailure.print(ExitCode.UNEXPECTED_ERROR, FileProblem.describe(e));
        }
    }

    private static List<Integer> memberIds(Map<?, ?> configuration) {
        return ((List<?>) Objects.requireNonNull(configuration.get("members")))
                .stream()
                        .map(member ->
                                (Integer) Objects.requireNonNull(((Map<?, ?>) member).get("myid")))
                        .toList();
    }

    private static Map<String, Object> ask(Target target, String method, String path, String body)
            throws InvalidConfig, TlsFailure, IOException {
        try (var response =
                AdminResponse.fromLocalMember(
                        target.file, method, path, body, AdminResponse.READ_TIMEOUT)) {
            if (response.status() == 200) {
                return JSON.std.mapFrom(response.body());
            }
            String text = response.text();
            if (!text.startsWith("{")) {
                throw new IOException("HTTP " + response.status() + ": " + text);
            }
            Map<String, Object> error = JSON.std.mapFrom(text);
            Object leader = error.get("leader");
            throw new IOException(
                    error.get("reason")
                            + (leader == null
                                    ? ""
                                    : ". Run this command on the host of member " + leader));
        }
    }
}
