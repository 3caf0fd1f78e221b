package dev.ensemble.server.model;

import org.jspecify.annotations.Nullable;

import java.nio.charset.StandardCharsets;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.List;

/// A list of names that stay in the tree as UTF-8. A reply can be measured and encoded through
/// [#visit] without creating a string for each name.
///
/// The list keeps a version of the tree in memory, so a caller that holds it for long must account
/// for that. Not thread-safe.
public abstract class StoredNames extends AbstractList<String> {
    /// Receives one name as a slice of an array, which must not be modified.
    public interface Visitor {
        void name(byte[] source, int from, int length);
    }

    /// Visits one name at a time.
    public interface Cursor {
        /// @throws java.util.NoSuchElementException after the last name
        void next(Visitor visitor);
    }

    private @Nullable List<String> decoded;

    /// Visits the names in the order of the list.
    public abstract void visit(Visitor visitor);

    /// Returns a cursor over the names, in no particular order.
    public abstract Cursor cursor();

    /// Returns the length of all names together, in bytes.
    public abstract long totalBytes();

    @Override
    public final String get(int index) {
        if (decoded == null) {
            var all = new ArrayList<String>(size());
            visit((source, from, length) ->
                    all.add(new String(source, from, length, StandardCharsets.UTF_8)));
            decoded = all;
        }
        return decoded.get(index);
    }
}
