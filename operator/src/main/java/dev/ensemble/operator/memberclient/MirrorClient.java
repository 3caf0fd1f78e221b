package dev.ensemble.operator.memberclient;

import java.net.URI;

/// Requests to a member that mirrors a ZooKeeper ensemble (`docs/http-api.md`).
public interface MirrorClient {
    /// Queries the progress of a member's mirror.
    ///
    /// @param member root URI of its admin server
    MirrorAnswer askMirror(URI member);

    /// Asks a mirror to cut over and replace its ZooKeeper ensemble. A rejection changes nothing.
    ///
    /// @param member root URI of its admin server
    EnsembleClient.RequestOutcome cutOver(URI member, Audience audience);

    /// Result of a mirror status request to a member.
    sealed interface MirrorAnswer {
        /// The member is a mirror.
        record Mirroring(MirrorStatus status) implements MirrorAnswer {}

        /// The member has replaced ZooKeeper, or never was a mirror.
        record NoMirror() implements MirrorAnswer {}

        /// @param reason human-readable text that starts with a verb
        record Unknown(String reason) implements MirrorAnswer {}
    }
}
