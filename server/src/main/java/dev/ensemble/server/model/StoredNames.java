package dev.ensemble.server.model;

import org.jspecify.annotations.Nullable;

import java.nio.charset.StandardCharsets;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.List;

/// A list of names that stay in the tree as UTF-8. A reply can be measured and encoded through
/// [#visit] without creating a string for each name.
///
/// The list keeps a version of the tree in memory, so it must not be held for long. Not
/// thread-safe.
public abstract class StoredNames extends AbstractList<String> {
    /// Takes one name, which is a part of an array that must not be changed.
    public interface Visitor {
        void name(byte[] source, int from, int length);
    }

    private @Nullable List<String> decoded;

    /// Visits the names in the order of the list.
    public abstract void visit(Visitor visitor);

    /// {@return the length of all names together, in bytes}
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
