package dev.ensemble.operator.memberclient;

import java.net.URI;

/// Asks a member to serve a backup to a Job.
public interface BackupClient {
    /// Allows clients that present a secret to read backups from a member for a limited time.
    ///
    /// @param member root URI of the member's admin server
    /// @param sha256 hash of the secret in hexadecimal
    /// @param seconds how long the permit is valid
    EnsembleClient.RequestOutcome permitBackup(
            URI member, Audience audience, String sha256, int seconds);
}
