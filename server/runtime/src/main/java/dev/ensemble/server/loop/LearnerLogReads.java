package dev.ensemble.server.loop;

import dev.ensemble.server.member.Input;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.Store;
import dev.ensemble.server.store.log.LogEntry;
import dev.ensemble.server.store.log.LogReader;
import dev.ensemble.server.store.log.LogSearch;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.zab.Effect;
import dev.ensemble.server.zab.Event;
import dev.ensemble.server.zab.Message;
import dev.ensemble.server.zab.RecentLog;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;

/// Reads the on-disk log for learners that are too far behind for the leader's in-memory log.
///
/// A learner gets a snapshot if that costs less than the log. The choice is made once, when the
/// catch-up begins: under load, the log that follows a snapshot may be larger than another
/// snapshot.
///
/// A dedicated thread does the reading: the peer thread requests entries, and gets them through its
/// inbox.
public final class LearnerLogReads implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(LearnerLogReads.class);

    /// Size of one chunk. Two chunks can be in flight to a learner without delaying a heartbeat
    /// noticeably.
    private static final int CHUNK_BYTES = 1 << 19;

    /// Approximate size of a znode in a snapshot, without its path and data.
    private static final int ZNODE_BYTES = 64;

    /// Up to this size the log is always read, however small the tree is.
    private static final long ALWAYS_READ_BYTES = 32 << 20;

    private final Store store;
    private final Inbox<Input> inbox;
    private volatile double snapshotSizeFactor;

    /// Open log files by learner. Used by the reading thread only.
    private final Map<Integer, LogReader> readers = new HashMap<>();

    /// Position of the last failed log read. Used by the reading thread only.
    private long unreadableAfter = -1;

    private final ExecutorService thread =
            Executors.newSingleThreadExecutor(
                    Thread.ofPlatform().name("log-read").daemon().factory());

    /// @param snapshotSizeFactor the log is read only if it is at most this many times as large as
    ///   a snapshot; 0 or less means that learners always get a snapshot
    public LearnerLogReads(Store store, Inbox<Input> inbox, double snapshotSizeFactor) {
        this.store = store;
        this.inbox = inbox;
        this.snapshotSizeFactor = snapshotSizeFactor;
    }

    /// Changes the factor that was passed to the constructor. Any thread.
    public void snapshotSizeFactor(double now) {
        snapshotSizeFactor = now;
    }

    /// Starts reading the next chunk for a learner. The result is an [Event.LogRead]; one without
    /// entries means that the learner needs a snapshot. Peer thread.
    ///
    /// @param tree the tree that a snapshot would contain
    void read(int learner, long epoch, long after, Tree tree) {
        boolean continues = store.learnerNeeds().keepLog(learner, after);
        double maxBytes = continues ? Double.MAX_VALUE : maxLogBytes(tree);
        execute(() -> {
            List<RecentLog.Entry> found = List.of();
            try {
                found = nextEntries(learner, after, maxBytes);
            } catch (IOException | IllegalArgumentException e) {
                if (!(e instanceof NoSuchFileException)) {
                    requestScrub(after);
                }
                LOG.atWarn()
                        .log(
                                "the log cannot be read for a learner, which gets a snapshot"
                                        + " instead: {}",
                                e.toString());
                closeReader(learner);
            }
            inbox.add(new Input.PeerEvent(new Event.LogRead(learner, epoch, after, found)));
        });
    }

    /// Begins to search for entries that repair a damaged log, see [Effect.SearchLogs]. Peer
    /// thread.
    void search(Effect.SearchLogs search) {
        execute(() -> {
            try {
                LogSearch.Run run = store.searchLogs(search.afterZxid(), search.bytes());
                if (run != null) {
                    var found =
                            new Message.RepairEntries(
                                    run.previousZxid(), of(run.entries()), run.committed());
                    inbox.add(
                            new Input.PeerEvent(new Event.EntriesFound(search.forMember(), found)));
                }
            } catch (NoSuchFileException _) {
                // The log has been repaired or trimmed meanwhile.
            } catch (IOException e) {
                LOG.warn("the log cannot be read for a repair: {}", e.toString());
            }
        });
    }

    private static List<RecentLog.Entry> of(List<LogEntry> entries) {
        return entries.stream()
                .map(each -> new RecentLog.Entry(each.zxid(), each.payload()))
                .toList();
    }

    private void execute(Runnable job) {
        try {
            thread.execute(job);
        } catch (RejectedExecutionException _) {
            LOG.debug("this member is stopping: the log is not read for learners any more");
        }
    }

    private List<RecentLog.Entry> nextEntries(int learner, long after, double maxBytes)
            throws IOException {
        LogReader reader = readers.get(learner);
        boolean follows = reader != null && reader.lastZxid() == after;
        if (reader == null || !follows) {
            closeReader(learner);
            reader = store.openLogReader();
            readers.put(learner, reader);
            long behind = reader.bytesAfter(after);
            if (behind < 0 || behind > maxBytes) {
                LOG.atInfo()
                        .addKeyValue("peer", learner)
                        .addKeyValue("behind", Zxid.text(after))
                        .addKeyValue("bytes", behind)
                        .log(
                                "the learner gets a snapshot: the log is gone or larger than a"
                                        + " snapshot");
                closeReader(learner);
                return List.of();
            }
            LOG.atInfo()
                    .addKeyValue("peer", learner)
                    .addKeyValue("behind", Zxid.text(after))
                    .addKeyValue("bytes", behind)
                    .log("the learner gets the transactions that it lacks from the log on disk");
        }
        List<LogEntry> read = reader.read(after, CHUNK_BYTES);
        if (read.isEmpty()) {
            if (after < store.syncedZxid()) {
                requestScrub(after);
            }
            closeReader(learner);
        }
        return of(read);
    }

    /// Requests a scrubbing pass, only once: a learner that reconnects hits the same corruption
    /// again.
    private void requestScrub(long after) {
        if (after != unreadableAfter) {
            unreadableAfter = after;
            store.requestScrub();
        }
    }

    private double maxLogBytes(Tree tree) {
        double factor = snapshotSizeFactor;
        if (factor <= 0) {
            return -1;
        }
        double state = tree.approximateDataSize() + (double) ZNODE_BYTES * tree.znodeCount();
        return Math.max(ALWAYS_READ_BYTES, state * factor);
    }

    private void closeReader(int learner) {
        try (LogReader closed = readers.remove(learner)) {
            assert closed == null || !readers.containsKey(learner);
        } catch (IOException e) {
            LOG.atDebug().setCause(e).log("closing a log file failed");
        }
    }

    /// Stops reading for learners that need nothing more. Peer thread.
    void end(Set<Integer> learners) {
        for (int learner : learners) {
            execute(() -> closeReader(learner));
        }
    }

    @Override
    public void close() {
        thread.shutdown();
    }
}
