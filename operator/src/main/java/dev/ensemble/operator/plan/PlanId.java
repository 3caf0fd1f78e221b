package dev.ensemble.operator.plan;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;

/// The id by which a user approves the plan of a recovery or a migration.
final class PlanId {
    private static final int BYTES = 6;

    private PlanId() {}

    /// Returns a hash of everything that the approval covers, so different facts need a new
    /// approval. Approvals are stored in specs, so the same facts must have the same id in every
    /// release.
    static String of(String... facts) {
        try {
            byte[] text = String.join("\n", facts).getBytes(UTF_8);
            return HexFormat.of()
                    .formatHex(MessageDigest.getInstance("SHA-256").digest(text), 0, BYTES);
        } catch (NoSuchAlgorithmException e) {
            throw new AssertionError("every JDK has SHA-256", e);
        }
    }
}
