package dev.ensemble.server.node;

import dev.ensemble.server.config.Config;
import dev.ensemble.server.process.ExitCode;
import dev.ensemble.server.process.FileWatcher;
import dev.ensemble.server.process.StartFailure;
import dev.ensemble.server.tls.ClientAuth;
import dev.ensemble.server.tls.PeerTls;
import dev.ensemble.server.tls.Tls;
import dev.ensemble.server.tls.TlsFailure;
import dev.ensemble.server.tls.TlsSettings;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;

/// A member's keys and certificates, loaded once for each use.
///
/// @param clients for the client ports; null if they have no TLS
/// @param members for links to other members; null if the file has no such keys
/// @param peers how members encrypt their links
/// @param admin the members' keys for the admin port, which has its own rule for client
///   certificates; null if it has no HTTPS
public record TlsKeys(
        @Nullable Tls clients, @Nullable Tls members, PeerTls peers, @Nullable Tls admin) {
    /// @param earlierClients clients that this process has served as a mirror, with their keys;
    ///   null for none
    /// @throws StartFailure if a file cannot be used
    static TlsKeys load(Config config, @Nullable InheritedClientPorts earlierClients)
            throws StartFailure {
        Config.Tls wanted = config.tls();
        Tls clients = earlierClients == null ? load(wanted.clients()) : earlierClients.tls();
        Tls members = load(wanted.members());
        PeerTls peers =
                wanted.sslQuorum() || wanted.portUnification()
                        ? new PeerTls(members, wanted.sslQuorum(), wanted.portUnification())
                        : PeerTls.NONE;
        return new TlsKeys(
                clients, members, peers, config.admin().enabled() ? forAdmin(wanted) : null);
    }

    /// Returns the keys of the admin port; null if it has no HTTPS.
    public static @Nullable Tls forAdmin(Config.Tls wanted) throws StartFailure {
        TlsSettings settings = wanted.members();
        if (settings == null || wanted.admin() == Config.Https.NONE) {
            return null;
        }
        boolean need = wanted.adminNeedsClientCertificate();
        return load(settings.withClientAuth(need ? ClientAuth.NEED : ClientAuth.NONE));
    }

    private static @Nullable Tls load(@Nullable TlsSettings settings) throws StartFailure {
        try {
            return settings == null ? null : Tls.load(settings);
        } catch (TlsFailure e) {
            throw new StartFailure(ExitCode.INVALID_INVOCATION, "" + e.getMessage(), e);
        }
    }

    /// Returns the files to watch, since certificates are renewed while a member runs.
    List<FileWatcher.WatchedFile> watchedFiles() {
        var files = new ArrayList<FileWatcher.WatchedFile>();
        for (Tls each : new @Nullable Tls[] {clients, members, admin}) {
            if (each != null) {
                files.add(each::reloadIfChanged);
            }
        }
        return files;
    }
}
