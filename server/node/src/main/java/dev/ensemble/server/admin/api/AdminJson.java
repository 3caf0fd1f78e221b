package dev.ensemble.server.admin.api;

import org.jspecify.annotations.Nullable;

import java.util.List;

/// The short JSON replies of the admin port. `docs/http-api.md` explains their fields.
public final class AdminJson {
    private AdminJson() {}

    /// The body of an error. Some routes add fields.
    public record Failure(String reason) {}

    public record Done(boolean done) {}

    public record Leader(int leader) {}

    public record BackupPermit(String zxid) {}

    /// @param console whether the member serves the console
    public record ConsolePermit(boolean console) {}

    public record Token(String token) {}

    public record CallerInfo(
            String name, String access, boolean mayWrite, @Nullable String readOnlyReason) {}

    public record MirrorState(
            String state,
            @Nullable String leader,
            long epoch,
            String zxid,
            @Nullable Long lag,
            String digest,
            String stored,
            long znodes,
            int sessions,
            long clients,
            boolean cutting,
            @Nullable String reason) {}

    public record Cutover(String last, String first, @Nullable String note, List<String> servers) {}
}
