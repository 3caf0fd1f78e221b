package dev.ensemble.server.store;

import java.io.IOException;
import java.util.List;
import java.util.function.LongConsumer;

/// Files of one kind that can be verified while the member uses them.
public interface StoredPart {
    /// Reads the files from the device and returns the damage found. A file that was deliberately
    /// changed or deleted meanwhile does not count.
    ///
    /// @param pace called with the size of each read in bytes. It may wait, or throw to cancel the
    ///   pass
    /// @throws IOException if the files could not be verified
    List<Damage> verify(LongConsumer pace) throws IOException;
}
