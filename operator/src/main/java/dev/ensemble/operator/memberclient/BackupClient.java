package dev.ensemble.operator.memberclient;

import java.net.URI;

/// Asks a member to give a backup to a Job.
public interface BackupClient {
    /// Lets clients that present a secret read backups from a member for some time.
    ///
    /// @param member root URI of the member's admin server
    /// @param sha256 hash of the secret in hexadecimal
    /// @param seconds time for which the permission is valid
    EnsembleClient.RequestOutcome permitBackup(
            URI member, Audience audience, String sha256, int seconds);
}
