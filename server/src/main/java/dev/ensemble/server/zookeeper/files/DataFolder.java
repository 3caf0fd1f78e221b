package dev.ensemble.server.zookeeper.files;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.List;

/// A folder of a ZooKeeper server, on a disk or in a bucket. Read-only. Its text is its location,
/// for people.
public interface DataFolder {
    /// Returns the folder of this name in this one; null if there is none.
    @Nullable DataFolder folder(String name) throws IOException;

    /// Returns the files in this folder whose names begin like this, in any order.
    List<DataFile> files(String beginning) throws IOException;

    /// Returns the names of the first files and folders in this one; none if it does not exist.
    ///
    /// @param most maximum number
    List<String> names(int most) throws IOException;

    /// Returns the folder that contains this one; null at the top.
    @Nullable DataFolder parent();
}
