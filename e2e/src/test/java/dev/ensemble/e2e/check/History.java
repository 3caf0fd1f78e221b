package dev.ensemble.e2e.check;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;

import java.io.UncheckedIOException;
import java.util.List;
import java.util.stream.Stream;

/// All entries of one run, in the order in which they were recorded.
public record History(List<Entry> entries) {
    private static final ObjectMapper JSON = new ObjectMapper();

    public History {
        entries = List.copyOf(entries);
    }

    /// Returns the entry as a line of JSON, without a newline.
    public static String line(Entry entry) {
        try {
            // The interface's annotations add the kind of entry.
            return JSON.writerFor(Entry.class).writeValueAsString(entry);
        } catch (JsonProcessingException e) {
            throw new IllegalArgumentException("cannot write " + entry, e);
        }
    }

    static Entry parse(String line) {
        try {
            return JSON.readValue(line, Entry.class);
        } catch (JsonProcessingException e) {
            throw new UncheckedIOException("not an entry: " + line, e);
        }
    }

    public <E extends Entry> Stream<E> of(Class<E> kind) {
        return entries.stream().filter(kind::isInstance).map(kind::cast);
    }

    public boolean finished() {
        return of(Entry.Finished.class).findAny().isPresent();
    }
}
