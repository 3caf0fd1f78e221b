package dev.ensemble.server.admin.history;

import dev.ensemble.server.admin.query.QueryFailure;
import dev.ensemble.server.history.Undo;
import dev.ensemble.server.tree.Tree;

import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;

/// The id of an undo plan: its two zxids, and a checksum of the request. It prevents approving a
/// different plan than the one shown. It is not a secret.
final class PlanId {
    private static final String ZXID = "([0-9a-f]{1,15}|[0-7][0-9a-f]{15})";
    private static final Pattern FORM = Pattern.compile(ZXID + "-" + ZXID + "-[0-9a-f]{8}");

    private PlanId() {}

    static String of(Undo undo, Tree tree) {
        var checksum = new CRC32C();
        String all =
                "%s %x %x %b %b %s"
                        .formatted(
                                tree.ensemble().id(),
                                undo.toZxid(),
                                undo.planZxid(),
                                undo.overwrite(),
                                undo.prune(),
                                undo.path());
        checksum.update(all.getBytes(StandardCharsets.UTF_8));
        return "%x-%x-%08x".formatted(undo.toZxid(), undo.planZxid(), checksum.getValue());
    }

    /// Returns the undo that an id approves.
    static Undo parse(String id, String path, boolean overwrite, boolean prune, Tree tree) {
        Matcher parts = FORM.matcher(id);
        if (!parts.matches()) {
            throw QueryFailure.invalid("plan", id, "the id that the plan showed");
        }
        var undo =
                new Undo(
                        path,
                        Long.parseLong(parts.group(1), 16),
                        Long.parseLong(parts.group(2), 16),
                        overwrite,
                        prune);
        if (!of(undo, tree).equals(id) || undo.planZxid() > tree.zxid()) {
            throw new QueryFailure(
                    409,
                    "plan " + id + " was made for another path, other options or another ensemble");
        }
        return undo;
    }
}
