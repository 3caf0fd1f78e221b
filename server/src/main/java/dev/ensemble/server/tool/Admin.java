package dev.ensemble.server.tool;

import com.fasterxml.jackson.jr.ob.JSON;

import dev.ensemble.server.admin.api.Route;
import dev.ensemble.server.config.Config;
import dev.ensemble.server.config.InvalidConfig;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.tls.TlsFailure;
import dev.ensemble.server.tool.adminport.AdminResponse;
import dev.ensemble.server.tool.common.ConfigOption;
import dev.ensemble.server.tool.common.MyidOption;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/// `ensemble admin`: changes of the whole ensemble and scrubbing, requested from the member on this
/// host.
@Command(
        name = "admin",
        description = {
            "Changes the members or the feature level of a running ensemble, or scrubs a member.",
            "Run changes on the leader's host. The configuration file must set admin.tokenFile."
        },
        mixinStandardHelpOptions = true)
final class Admin {
    /// The member replies when its pass has ended.
    private static final Duration SCRUB_TIMEOUT = Duration.ofHours(1);

    @Command(
            name = "apply-members",
            description =
                    "Makes the server.N lines of the file the committed membership: adds and"
                        + " removes members, and changes their roles and addresses. New voters must"
                        + " be running.",
            mixinStandardHelpOptions = true)
    void applyMembers(@Mixin ConfigOption target, @Mixin MyidOption myid)
            throws InvalidConfig, TlsFailure, IOException {
        Config.Membership membership = myid.read(target.file()).membership();
        if (membership.standalone()) {
            throw new InvalidConfig(
                    target.file()
                            + " describes a standalone server: add the server.N lines of all"
                            + " members and restart it");
        }
        QuorumConfig declared = membership.declared();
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
        System.out.println(
                "committed members: " + memberIds(ask(target, "POST", Route.MEMBERS.path(), body)));
    }

    @Command(
            name = "raise-feature-level",
            description =
                    "Enables the features of this release now instead of after a day. Members"
                            + " cannot be rolled back to an older release afterwards.",
            mixinStandardHelpOptions = true)
    void raiseFeatureLevel(@Mixin ConfigOption target)
            throws InvalidConfig, TlsFailure, IOException {
        System.out.println(
                "feature level: "
                        + ask(target, "POST", Route.FEATURE_LEVEL.path(), "").get("level"));
    }

    @Command(
            name = "scrub",
            description =
                    "Verifies the stored files of the member on this host now, and repairs what is"
                            + " damaged. Exits with 1 if something is not repaired.",
            mixinStandardHelpOptions = true)
    void scrub(@Mixin ConfigOption target) throws InvalidConfig, TlsFailure, IOException {
        System.out.println(
                scrubResult(ask(target.file(), "POST", Route.SCRUB.path(), "", SCRUB_TIMEOUT)));
    }

    /// Prints the findings and returns the summary.
    private static String scrubResult(Map<String, Object> result) throws IOException {
        List<?> findings = (List<?>) Objects.requireNonNull(result.get("findings"));
        int unrepaired = 0;
        for (Object each : findings) {
            Map<?, ?> finding = (Map<?, ?>) each;
            Object waitsFor = finding.get("waitsFor");
            unrepaired += waitsFor == null ? 0 : 1;
            System.out.println(
                    finding.get("file")
                            + (waitsFor == null ? ": repaired: " : ": not repaired: ")
                            + finding.get("problem")
                            + (waitsFor == null ? "" : "; " + waitsFor));
        }
        if (result.get("failure") != null) {
            throw new IOException("the pass did not complete: " + result.get("failure"));
        }
        if (unrepaired > 0) {
            throw new IOException(
                    "some damage is not repaired yet. The member retries by itself; do not restart"
                            + " it meanwhile, since the repair needs its memory");
        }
        Map<?, ?> pass = (Map<?, ?>) Objects.requireNonNull(result.get("lastPass"));
        return "verified "
                + pass.get("bytes")
                + " bytes in "
                + pass.get("millis")
                + " ms: "
                + (findings.isEmpty() ? "no damage" : "all damage is repaired");
    }

    private static List<Integer> memberIds(Map<?, ?> configuration) {
        return ((List<?>) Objects.requireNonNull(configuration.get("members")))
                .stream()
                        .map(member ->
                                (Integer) Objects.requireNonNull(((Map<?, ?>) member).get("myid")))
                        .toList();
    }

    private static Map<String, Object> ask(
            ConfigOption target, String method, String path, String body)
            throws InvalidConfig, TlsFailure, IOException {
        return ask(target.file(), method, path, body, AdminResponse.READ_TIMEOUT);
    }

    private static Map<String, Object> ask(
            Path file, String method, String path, String body, Duration timeout)
            throws InvalidConfig, TlsFailure, IOException {
        try (var response = AdminResponse.fromLocalMember(file, method, path, body, timeout)) {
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
