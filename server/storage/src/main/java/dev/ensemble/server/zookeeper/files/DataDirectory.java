package dev.ensemble.server.zookeeper.files;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.List;

/// A directory of a ZooKeeper server, on a disk or in a bucket. Read-only. Its string form is its
/// location, for messages.
public interface DataDirectory {
    /// Returns the subdirectory with this name; null if there is none.
    @Nullable DataDirectory directory(String name) throws IOException;

    /// Returns the files in this directory whose names have this prefix, in any order.
    List<DataFile> files(String beginning) throws IOException;

    /// Returns the names of the first files and subdirectories; none if this directory does not
    /// exist.
    ///
    /// @param most maximum number
    List<String> names(int most) throws IOException;

    /// Returns the parent directory; null at the top.
    @Nullable DataDirectory parent();
}
