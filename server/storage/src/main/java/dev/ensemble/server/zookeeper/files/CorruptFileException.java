package dev.ensemble.server.zookeeper.files;

import java.io.IOException;

/// A ZooKeeper file is corrupt or of an unknown kind. The message names the file, the offset and
/// the problem.
public final class CorruptFileException extends IOException {
    private static final long serialVersionUID = 1;

    /// @param file path of the file
    /// @param offset position of the first wrong byte; for a compressed file, after decompression
    public CorruptFileException(String file, long offset, String reason) {
        super(file + ": corrupt at offset " + offset + ": " + reason);
    }
}
