package dev.ensemble.operator.memberclient;

import java.net.URI;

/// Requests to a member that mirrors a ZooKeeper ensemble (`docs/http-api.md`).
public interface MirrorClient {
    /// Asks a member how far its mirror is.
    ///
    /// @param member root URI of its admin server
    MirrorAnswer askMirror(URI member);

    /// Lets a mirror take the place of its ZooKeeper ensemble. A refusal changes nothing.
    ///
    /// @param member root URI of its admin server
    EnsembleClient.RequestOutcome cutMirror(URI member, Audience audience);

    /// Answer of a member to the question for its mirror.
    sealed interface MirrorAnswer {
        /// The member is a mirror.
        record Mirroring(MirrorStatus status) implements MirrorAnswer {}

        /// The member has taken ZooKeeper's place, or never was a mirror.
        record NoMirror() implements MirrorAnswer {}

        /// @param reason text for people, which begins with a verb
        record Unknown(String reason) implements MirrorAnswer {}
    }
}
