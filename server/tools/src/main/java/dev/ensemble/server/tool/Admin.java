package dev.ensemble.server.tool;

import com.fasterxml.jackson.jr.ob.JSON;

import dev.ensemble.server.admin.api.Route;
import dev.ensemble.server.admin.api.StatusJson;
import dev.ensemble.server.config.Config;
import dev.ensemble.server.config.InvalidConfig;
import dev.ensemble.server.http.Json;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.tls.TlsFailure;
import dev.ensemble.server.tool.common.AdminResponse;
import dev.ensemble.server.tool.common.ConfigOption;
import dev.ensemble.server.tool.common.MyidOption;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

import java.io.IOException;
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
        StatusJson.Configuration committed =
                ask(target, Route.STATUS, "", StatusJson.class).configuration();
        if (committed == null) {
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
        String body =
                Json.compact(
                        Map.of(
                                "joining",
                                joining,
                                "leaving",
                                leaving,
                                "version",
                                committed.version()));
        var changed = ask(target, Route.MEMBERS, body, StatusJson.Configuration.class);
        System.out.println("committed members: " + memberIds(changed));
    }

    @Command(
            name = "raise-feature-level",
            description =
                    "Enables the features of this release now instead of after a day. Members"
                            + " cannot be rolled back to an older release afterwards.",
            mixinStandardHelpOptions = true)
    void raiseFeatureLevel(@Mixin ConfigOption target)
            throws InvalidConfig, TlsFailure, IOException {
        var changed = ask(target, Route.FEATURE_LEVEL, "", StatusJson.Configuration.class);
        System.out.println("feature level: " + changed.level());
    }

    @Command(
            name = "scrub",
            description =
                    "Verifies the stored files of the member on this host now, and repairs what is"
                            + " damaged. Exits with 1 if something is not repaired.",
            mixinStandardHelpOptions = true)
    void scrub(@Mixin ConfigOption target) throws InvalidConfig, TlsFailure, IOException {
        StatusJson.Scrub result = ask(target, Route.SCRUB, "", StatusJson.Scrub.class);
        for (StatusJson.Damage each : result.findings()) {
            String outcome =
                    each.repaired()
                            ? "repaired: " + each.problem()
                            : "not repaired: " + each.problem() + "; " + each.waitsFor();
            System.out.println(each.file() + ": " + outcome);
        }
        if (result.failure() != null) {
            throw new IOException("the pass did not complete: " + result.failure());
        }
        if (!result.findings().stream().allMatch(StatusJson.Damage::repaired)) {
            throw new IOException(
                    "some damage is not repaired yet. The member retries by itself; do not restart"
                            + " it meanwhile, since the repair needs its memory");
        }
        StatusJson.Pass pass = Objects.requireNonNull(result.lastPass());
        String outcome = result.findings().isEmpty() ? "no damage" : "all damage is repaired";
        System.out.println(
                "verified " + pass.bytes() + " bytes in " + pass.millis() + " ms: " + outcome);
    }

    private static List<Integer> memberIds(StatusJson.Configuration configuration) {
        return configuration.members().stream().map(StatusJson.Member::myid).toList();
    }

    private static <T> T ask(ConfigOption target, Route route, String body, Class<T> reply)
            throws InvalidConfig, TlsFailure, IOException {
        Duration timeout = route == Route.SCRUB ? SCRUB_TIMEOUT : AdminResponse.READ_TIMEOUT;
        try (var response =
                AdminResponse.fromLocalMember(
                        target.file(), route.method(), route.path(), body, timeout)) {
            if (response.status() == 200) {
                return response.parse(reply);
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
