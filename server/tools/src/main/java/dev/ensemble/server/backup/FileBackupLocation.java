package dev.ensemble.server.backup;

import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// A backup that is a file in a local directory.
public record FileBackupLocation(Path file) implements BackupLocation {
    private Path directory() {
        Path directory = file.toAbsolutePath().getParent();
        return directory == null ? Path.of("/") : directory;
    }

    @Override
    public String name() {
        return String.valueOf(file.getFileName());
    }

    @Override
    public boolean exists() {
        return !Files.notExists(file); // An inaccessible file may exist.
    }

    /// Returns a name in the same directory, so that the file can be renamed. Deletes what an
    /// interrupted backup has left.
    ///
    /// The name is unique. Otherwise one of two hosts that share the directory could rename the
    /// other's incomplete file.
    @Override
    public Path stagingFile() throws IOException {
        Files.createDirectories(directory());
        String staged = Pattern.quote(name()) + "(\\.[0-9a-f]{16})?" + Pattern.quote(UNVERIFIED);
        try (DirectoryStream<Path> leftovers =
                Files.newDirectoryStream(
                        directory(), each -> String.valueOf(each.getFileName()).matches(staged))) {
            for (Path each : leftovers) {
                Files.deleteIfExists(each);
            }
        }
        long random = ThreadLocalRandom.current().nextLong();
        return directory().resolve("%s.%016x%s".formatted(name(), random, UNVERIFIED));
    }

    @Override
    public void store(Path part) throws IOException {
        try (FileChannel written = FileChannel.open(part, StandardOpenOption.READ)) {
            written.force(true);
        }
        Files.move(part, file); // A rename that fails if another backup has taken the name.
        try (FileChannel names = FileChannel.open(directory(), StandardOpenOption.READ)) {
            names.force(true);
        }
    }

    @Override
    public InputStream open() throws IOException {
        if (Files.isDirectory(file)) { // Java's own message would not name the path.
            throw new FileSystemException(file.toString(), null, "it is a directory");
        }
        return Files.newInputStream(file);
    }

    @Override
    public List<String> names() throws IOException {
        try (Stream<Path> files = Files.list(directory())) {
            return files.map(each -> String.valueOf(each.getFileName()))
                    .filter(each -> each.endsWith(SUFFIX))
                    .toList();
        }
    }

    @Override
    public InputStream openHeader(String name) throws IOException {
        return Files.newInputStream(directory().resolve(name));
    }

    @Override
    public void delete(String name) throws IOException {
        Files.delete(directory().resolve(name));
    }

    @Override
    public String toString() {
        return file.toString();
    }
}
