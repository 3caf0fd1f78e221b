package dev.ensemble.server.store;

import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.store.disk.CorruptDataException;
import dev.ensemble.server.store.disk.Disk;
import dev.ensemble.server.store.disk.KeyValueFile;

import java.io.IOException;
import java.util.Arrays;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/// The file `declared`: the members' addresses in the configuration file with which this disk has
/// run, each as `host:port`. Different addresses at a later start show that the disk was moved or
/// copied.
public final class DeclaredAddresses {
    private static final KeyValueFile FILE = new KeyValueFile("declared");
    private static final String ADDRESSES = "addresses";

    /// These addresses mean a different host on each machine.
    private static final Set<String> WILDCARDS = Set.of("0.0.0.0", "::", "0:0:0:0:0:0:0:0");

    private DeclaredAddresses() {}

    public static Set<String> of(QuorumConfig configuration) {
        var all = new TreeSet<String>();
        configuration.members().values().forEach(member -> all.addAll(of(member)));
        return all;
    }

    public static Set<String> of(QuorumConfig.Server member) {
        var all = new TreeSet<String>();
        for (QuorumConfig.Server.Address each : member.addresses()) {
            if (!WILDCARDS.contains(each.host())) {
                all.add(each.host().toLowerCase(Locale.ROOT) + ":" + each.port());
            }
        }
        return all;
    }

    static void write(Disk disk, Set<String> addresses) throws IOException {
        FILE.write(disk, Map.of(ADDRESSES, String.join(" ", addresses)));
    }

    /// Returns the stored addresses; none if the file is missing, as in the data of earlier
    /// releases, or corrupt.
    static Set<String> read(Disk disk) throws IOException {
        try {
            String text = disk.exists(FILE.name()) ? FILE.text(FILE.read(disk), ADDRESSES) : "";
            return text.isEmpty() ? Set.of() : Set.copyOf(Arrays.asList(text.split(" ", -1)));
        } catch (CorruptDataException _) {
            return Set.of();
        }
    }
}
