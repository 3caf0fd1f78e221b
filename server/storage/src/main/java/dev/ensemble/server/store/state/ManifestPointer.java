package dev.ensemble.server.store.state;

import dev.ensemble.server.store.disk.CorruptDataException;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.stream.Stream;

/// RocksDB's file `CURRENT`, which only names the manifest. Without it RocksDB would create an
/// empty database and delete the tables, although all data is intact.
final class ManifestPointer {
    private static final String NAME = "CURRENT";

    private ManifestPointer() {}

    /// Writes the file again if it is missing or corrupt.
    ///
    /// @throws CorruptDataException if there are tables, and it is unknown which manifest lists
    ///   them
    static void repair(Path directory) throws IOException {
        String manifest = lostManifest(directory);
        if (manifest != null) {
            write(directory, manifest);
        }
    }

    /// Returns a temporary directory with links to the files of `directory` and a valid pointer;
    /// null if the pointer of `directory` needs no repair. Changes nothing there.
    static @Nullable Path repairedView(Path directory) throws IOException {
        String manifest = lostManifest(directory);
        if (manifest == null) {
            return null;
        }
        Path view = Files.createTempDirectory("ensemble-state");
        for (String name : names(directory)) {
            if (!name.equals(NAME)) {
                Files.createSymbolicLink(
                        view.resolve(name), directory.resolve(name).toAbsolutePath());
            }
        }
        write(view, manifest);
        return view;
    }

    static void deleteView(Path view) throws IOException {
        for (String name : names(view)) {
            Files.delete(view.resolve(name));
        }
        Files.delete(view);
    }

    /// Returns the manifest that the pointer should name; null if it already does, or in a new
    /// directory.
    private static @Nullable String lostManifest(Path directory) throws IOException {
        List<String> names = names(directory);
        List<String> manifests =
                names.stream().filter(name -> name.startsWith("MANIFEST-")).toList();
        String pointer =
                names.contains(NAME)
                        ? Files.readString(directory.resolve(NAME), StandardCharsets.ISO_8859_1)
                        : "";
        boolean isValid = manifests.stream().anyMatch(name -> pointer.equals(name + "\n"));
        boolean isNew =
                !names.contains(NAME)
                        && names.stream().noneMatch(name -> name.matches("[0-9]+\\.sst"));
        if (isValid || isNew) {
            return null;
        }
        if (manifests.size() != 1) {
            throw new CorruptDataException(
                    "the checkpoint in " + directory + " has lost its manifest");
        }
        return manifests.getFirst();
    }

    private static void write(Path directory, String manifest) throws IOException {
        // An interrupted write is redone at the next start.
        Files.writeString(
                directory.resolve(NAME),
                manifest + "\n",
                StandardOpenOption.CREATE,
                StandardOpenOption.TRUNCATE_EXISTING,
                StandardOpenOption.SYNC);
    }

    private static List<String> names(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.map(file -> file.getFileName().toString()).toList();
        }
    }
}
