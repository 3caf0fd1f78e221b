package dev.ensemble.server.zookeeper.files;

import java.io.IOException;

/// The files of a server are intact, but some are missing.
public class MissingDataException extends IOException {
    private static final long serialVersionUID = 1;

    MissingDataException(String message) {
        super(message);
    }
}
