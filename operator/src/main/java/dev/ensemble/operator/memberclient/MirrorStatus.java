package dev.ensemble.operator.memberclient;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;

import org.jspecify.annotations.Nullable;

/// A mirror's answer to `GET /v1/mirror` (`docs/http-api.md`), with the fields that the operator
/// uses. Fields of newer servers are ignored.
///
/// @param state `connecting`, `copying`, `mirroring` or `stopped`
/// @param leader the ZooKeeper server that it follows; null without one
/// @param lag transactions that are not here yet; null if unknown
/// @param digest `equal`, `different` or `unknown`
/// @param cutting whether a cut is in progress, which may still be refused
/// @param reason why the mirror is not in sync, or cannot store; null if all is well
@JsonIgnoreProperties(ignoreUnknown = true)
public record MirrorStatus(
        String state,
        @Nullable String leader,
        @Nullable Long lag,
        String digest,
        boolean cutting,
        @Nullable String reason) {}
