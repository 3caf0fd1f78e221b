package dev.ensemble.server.zookeeper.files;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/// A directory on a disk of this host.
record DiskDirectory(Path path) implements DataDirectory {
    private record DiskFile(Path path) implements DataFile {
        @Override
        public String name() {
            return String.valueOf(path.getFileName());
        }

        @Override
        public long size() throws IOException {
            return Files.size(path);
        }

        @Override
        public InputStream open(long from) throws IOException {
            InputStream in = Files.newInputStream(path);
            in.skipNBytes(from);
            return in;
        }

        @Override
        public String toString() {
            return path.toString();
        }
    }

    @Override
    public @Nullable DataDirectory directory(String name) {
        Path below = path.resolve(name);
        return Files.isDirectory(below) ? new DiskDirectory(below) : null;
    }

    @Override
    public List<DataFile> files(String beginning) throws IOException {
        try (Stream<Path> all = Files.list(path)) {
            return all.filter(each -> String.valueOf(each.getFileName()).startsWith(beginning))
                    .filter(Files::isRegularFile)
                    .<DataFile>map(DiskFile::new)
                    .toList();
        } catch (NoSuchFileException _) {
            return List.of();
        }
    }

    @Override
    public List<String> names(int most) throws IOException {
        try (Stream<Path> all = Files.list(path)) {
            return all.map(each -> String.valueOf(each.getFileName()))
                    .sorted()
                    .limit(most)
                    .toList();
        } catch (NoSuchFileException _) {
            return List.of();
        }
    }

    @Override
    public @Nullable DataDirectory parent() {
        Path above = path.toAbsolutePath().getParent();
        return above == null ? null : new DiskDirectory(above);
    }

    @Override
    public String toString() {
        return path.toString();
    }
}
