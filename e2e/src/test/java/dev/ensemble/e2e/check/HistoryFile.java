package dev.ensemble.e2e.check;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// File to which clients write their history. Each line is parsed once, however often the history
/// is read meanwhile. Thread-safe.
public final class HistoryFile {
    private final Path file;
    private final List<Entry> entries = new ArrayList<>();
    private long parsedBytes;

    public HistoryFile(Path file) {
        this.file = file;
    }

    /// Returns the history so far, without an incomplete last line.
    ///
    /// @throws UncheckedIOException if the file cannot be read or a line is not an entry
    public synchronized History read() {
        try (InputStream in = Files.newInputStream(file)) {
            in.skipNBytes(parsedBytes);
            byte[] added = in.readAllBytes();
            int length = added.length;
            while (length > 0 && added[length - 1] != '\n') {
                length--;
            }
            new String(added, 0, length, StandardCharsets.UTF_8)
                    .lines()
                    .filter(line -> !line.isBlank())
                    .map(History::parse)
                    .forEach(entries::add);
            parsedBytes += length;
            return new History(entries);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read the history " + file, e);
        }
    }
}
