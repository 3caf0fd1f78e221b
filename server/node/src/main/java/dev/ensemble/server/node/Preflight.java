package dev.ensemble.server.node;

import dev.ensemble.server.config.Config;
import dev.ensemble.server.process.ExitCode;
import dev.ensemble.server.process.StartFailure;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/// The startup checks that open no port and change no file.
public final class Preflight {
    private Preflight() {}

    /// Returns the warnings that a start would log.
    ///
    /// @throws StartFailure if a start would fail
    public static List<String> check(Config config) throws StartFailure {
        var _ = TlsKeys.load(config, null);
        var _ = ClientAuthentication.of(config.auth());
        try {
            String foreign = ZooKeeperDataGuard.rejection(config);
            if (foreign != null) {
                throw new StartFailure(ExitCode.DATA_DIR_INACCESSIBLE, foreign);
            }
        } catch (IOException e) {
            throw NodeStorage.inaccessible("", e);
        }
        var warnings = new ArrayList<>(config.warnings());
        ListenAddresses.loopbackWarning(config).ifPresent(warnings::add);
        return warnings;
    }
}
