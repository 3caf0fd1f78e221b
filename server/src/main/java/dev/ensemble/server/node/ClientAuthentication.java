package dev.ensemble.server.node;

import dev.ensemble.server.auth.AuthSchemes;
import dev.ensemble.server.auth.DigestScheme;
import dev.ensemble.server.auth.SuperuserDigests;
import dev.ensemble.server.config.Config;

import org.jspecify.annotations.Nullable;

import java.util.Set;

/// How clients authenticate, as configured.
///
/// @param superUser null unless the superuser's credentials come from files
public record ClientAuthentication(AuthSchemes schemes, @Nullable SuperUserFiles superUser) {
    public static ClientAuthentication of(Config.Auth auth) {
        String digest = auth.superDigest();
        var superDigests = new SuperuserDigests(digest == null ? Set.of() : Set.of(digest));
        Config.SuperUser files = auth.superUser();
        var schemes =
                new AuthSchemes(
                        auth.skipAcl(),
                        auth.digestEnabled()
                                ? DigestScheme.withSuperusers(auth.digestAlgorithm(), superDigests)
                                : null,
                        auth.x509(),
                        auth.sasl(),
                        auth.ensembles(),
                        auth.enforced());
        return new ClientAuthentication(
                schemes, files == null ? null : SuperUserFiles.of(files, auth, superDigests));
    }
}
