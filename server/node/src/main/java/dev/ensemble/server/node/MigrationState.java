package dev.ensemble.server.node;

import dev.ensemble.server.config.Config;
import dev.ensemble.server.files.AtomicFile;
import dev.ensemble.server.model.Zxid;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// This host's progress in replacing the ZooKeeper server whose `dataDir` it shares. Stored there
/// in the file `migration`.
///
/// @param zxid the last transaction in ZooKeeper's local files when they were taken over
public record MigrationState(Phase phase, long zxid) {
    public enum Phase {
        NONE("the migration has not started"),
        MIRRORING("mirroring; ZooKeeper is unchanged"),
        VERIFIED("mirroring, and the data is verified; ZooKeeper is unchanged"),
        STOPPING("stopping the ZooKeeper server of this host"),
        STOPPED("the ZooKeeper server of this host is stopped; this host has not cut over"),
        CUTTING("cutting over with the data of this host"),
        JOINING("another host has cut over; this host is about to join it"),
        MEMBER("this host is a member of Ensemble"),
        RETURNING("going back to ZooKeeper"),
        EXPORTED("going back to ZooKeeper; its files on this host are written"),
        IMPORTED("this host is a member of Ensemble with imported data");

        private final String text;

        Phase(String text) {
            this.text = text;
        }

        @Override
        public String toString() {
            return text;
        }
    }

    public static Path file(Config config) {
        return config.dataDir().resolve("migration");
    }

    public static MigrationState read(Config config) throws IOException {
        Path file = file(config);
        if (!Files.exists(file)) {
            return new MigrationState(Phase.NONE, 0);
        }
        String text = Files.readString(file).strip();
        try {
            int space = text.indexOf(' ');
            return new MigrationState(
                    Phase.valueOf(text.substring(0, Math.max(0, space))),
                    Long.decode(text.substring(space + 1)));
        } catch (IllegalArgumentException e) {
            throw new IOException(
                    file + " is corrupt: expected a phase and a zxid, found '" + text + "'", e);
        }
    }

    public void write(Config config) throws IOException {
        AtomicFile.write(file(config), phase.name() + " " + Zxid.text(zxid) + "\n", "rw-r--r--");
    }
}
