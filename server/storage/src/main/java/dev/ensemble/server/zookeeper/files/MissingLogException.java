package dev.ensemble.server.zookeeper.files;

/// Thrown for a directory with snapshots but no log, which usually means a forgotten `dataLogDir`.
public final class MissingLogException extends MissingDataException {
    private static final long serialVersionUID = 1;

    MissingLogException(String message) {
        super(message);
    }
}
