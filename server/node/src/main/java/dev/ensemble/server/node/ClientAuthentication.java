package dev.ensemble.server.node;

import dev.ensemble.server.auth.AuthSchemes;
import dev.ensemble.server.auth.DigestScheme;
import dev.ensemble.server.auth.SaslScheme;
import dev.ensemble.server.auth.SuperuserDigests;
import dev.ensemble.server.auth.kerberos.KerberosAcceptor;
import dev.ensemble.server.auth.kerberos.KerberosSettings;
import dev.ensemble.server.config.Config;
import dev.ensemble.server.process.ExitCode;
import dev.ensemble.server.process.FileWatcher;
import dev.ensemble.server.process.StartFailure;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/// How clients authenticate, as configured.
///
/// @param superUser null unless the superuser's credentials come from files
public record ClientAuthentication(AuthSchemes schemes, @Nullable SuperUserFiles superUser) {
    public static ClientAuthentication of(Config.Auth auth) throws StartFailure {
        String digest = auth.digest().superDigest();
        var superDigests = new SuperuserDigests(digest == null ? Set.of() : Set.of(digest));
        Config.SuperUser files = auth.digest().superUser();
        var schemes =
                new AuthSchemes(
                        auth.skipAcl(),
                        auth.digest().enabled()
                                ? DigestScheme.withSuperusers(
                                        auth.digest().algorithm(), superDigests)
                                : null,
                        auth.x509(),
                        sasl(auth),
                        auth.ensembles(),
                        auth.enforced());
        return new ClientAuthentication(
                schemes, files == null ? null : SuperUserFiles.of(files, auth, superDigests));
    }

    private static @Nullable SaslScheme sasl(Config.Auth auth) throws StartFailure {
        SaslScheme sasl = auth.sasl();
        KerberosSettings kerberos = auth.kerberos();
        try {
            return sasl == null || kerberos == null
                    ? sasl
                    : sasl.withKerberos(new KerberosAcceptor(kerberos));
        } catch (IOException e) {
            throw new StartFailure(ExitCode.INVALID_INVOCATION, "" + e.getMessage(), e);
        }
    }

    /// Returns the files with credentials, which may change while the member runs.
    public List<FileWatcher.WatchedFile> watchedFiles() {
        var files = new ArrayList<FileWatcher.WatchedFile>();
        if (superUser != null) {
            files.add(superUser);
        }
        SaslScheme sasl = schemes.sasl();
        if (sasl != null && sasl.kerberos() != null) {
            files.add(sasl.kerberos()::reloadKeys);
        }
        return files;
    }
}
