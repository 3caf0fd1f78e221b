package dev.ensemble.server.zookeeper.files;

import java.io.IOException;
import java.io.InputStream;

/// A file in a [DataDirectory]. Its string form is its location, for messages.
public interface DataFile {
    String name();

    /// Returns the size in bytes.
    long size() throws IOException;

    /// Returns the content from this offset.
    InputStream open(long from) throws IOException;
}
