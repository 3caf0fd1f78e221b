package dev.ensemble.server.store;

import dev.ensemble.server.store.disk.StoreException;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.LongConsumer;

/// Verifies and repairs the parts of a data directory, and keeps the findings of the last pass.
///
/// Used by one thread, which must be neither the peer thread nor the log thread.
public final class Scrub {
    private static final Logger LOG = LoggerFactory.getLogger(Scrub.class);

    private record Entry(Finding finding, Damage damage) {}

    private final List<StoredPart> parts;
    private List<Entry> entries = new ArrayList<>();
    private long findingCount;

    /// @param parts in the order in which they are verified and repaired
    public Scrub(List<StoredPart> parts) {
        this.parts = parts;
    }

    /// Runs one pass. Each part is repaired before the next one is read, since repairing the log
    /// needs an intact checkpoint, and repairing the checkpoint needs an intact `CURRENT`.
    ///
    /// @param pace see [StoredPart#verify]
    /// @throws StoreException if the process must stop
    /// @throws IOException if the pass is incomplete. What it has found is added to [#findings]
    public void run(LongConsumer pace) throws IOException {
        var found = new ArrayList<Entry>();
        var earlier = new ArrayList<>(entries);
        earlier.removeIf(each -> each.finding.isRepaired());
        try {
            for (StoredPart part : parts) {
                for (Damage damage : part.verify(pace)) {
                    if (!earlier.removeIf(each -> each.damage.file().equals(damage.file()))) {
                        findingCount++;
                        LOG.atWarn()
                                .addKeyValue("file", damage.file())
                                .log("scrubbing found damage: {}", damage.problem());
                    }
                    found.add(repair(damage, ""));
                }
            }
            earlier.clear();
        } finally {
            found.addAll(earlier);
            entries = found;
        }
    }

    /// Retries the postponed repairs.
    ///
    /// @throws StoreException if the process must stop
    public void retryRepairs() throws StoreException {
        for (int i = 0; i < entries.size(); i++) {
            String waitsFor = entries.get(i).finding.waitsFor();
            if (waitsFor != null) {
                entries.set(i, repair(entries.get(i).damage, waitsFor));
            }
        }
    }

    /// @param logged the reason for postponing that was already logged
    private static Entry repair(Damage damage, String logged) throws StoreException {
        String waitsFor = null;
        try {
            damage.repair().run();
            LOG.atInfo().addKeyValue("file", damage.file()).log("the damage is repaired");
        } catch (StoreException e) {
            throw e;
        } catch (IOException e) {
            waitsFor = Objects.requireNonNullElse(e.getMessage(), e.toString());
            if (!waitsFor.equals(logged)) {
                LOG.atWarn()
                        .addKeyValue("file", damage.file())
                        .log("the repair is postponed: {}", waitsFor);
            }
        }
        return new Entry(new Finding(damage.file(), damage.problem(), waitsFor), damage);
    }

    /// Returns the findings of the last pass.
    public List<Finding> findings() {
        return entries.stream().map(Entry::finding).toList();
    }

    /// Returns the number of findings in all passes. Damage that waits for its repair counts once.
    public long findingCount() {
        return findingCount;
    }

    public boolean hasUnrepaired() {
        return entries.stream().anyMatch(each -> !each.finding.isRepaired());
    }
}
