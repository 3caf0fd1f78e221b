package dev.ensemble.server.status;

import dev.ensemble.server.admin.api.StatusJson.SuperUser;
import dev.ensemble.server.auth.AuthSchemes;
import dev.ensemble.server.tls.Tls;

import org.jspecify.annotations.Nullable;

import java.util.function.Supplier;

/// The authentication schemes and credentials that a member uses.
public record SecurityStatus(
        AuthSchemes schemes,
        @Nullable Tls memberTls,
        @Nullable Tls clientTls,
        Supplier<@Nullable SuperUser> superUser) {}
