package dev.ensemble.operator.memberclient;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;

import org.jspecify.annotations.Nullable;

/// A mirror's response to `GET /v1/mirror` (`docs/http-api.md`), with the fields that the operator
/// uses. Fields of newer servers are ignored.
///
/// @param state `connecting`, `copying`, `mirroring` or `stopped`
/// @param leader the ZooKeeper server that it follows; null without one
/// @param lag number of transactions that the mirror lacks; null if unknown
/// @param digest `equal`, `different` or `unknown`
/// @param cutting whether a cutover is in progress, which may still be rejected
/// @param reason why the mirror is not in sync, or cannot store data; null if there is no problem
@JsonIgnoreProperties(ignoreUnknown = true)
public record MirrorStatus(
        String state,
        @Nullable String leader,
        @Nullable Long lag,
        String digest,
        boolean cutting,
        @Nullable String reason) {}
