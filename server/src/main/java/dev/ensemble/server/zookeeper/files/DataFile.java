package dev.ensemble.server.zookeeper.files;

import java.io.IOException;
import java.io.InputStream;

/// A file in a [DataFolder]. Its text is its location, for people.
public interface DataFile {
    String name();

    /// Returns the size in bytes.
    long size() throws IOException;

    /// Returns the content behind this many bytes.
    InputStream open(long from) throws IOException;
}
