package dev.ensemble.server.loop;

import dev.ensemble.server.link.SnapshotFetch;
import dev.ensemble.server.member.Input;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.Store;
import dev.ensemble.server.store.state.SnapshotReceiver;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.zab.Event;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/// Downloads a snapshot from the leader into a checkpoint directory next to the one in use. Each
/// download has its own thread, and only one runs at a time.
///
/// The peer thread starts and cancels downloads, and receives each result through its inbox.
public final class SnapshotDownloads {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotDownloads.class);

    /// Pause between a failed download and the next one.
    private static final int RETRY_PAUSE_MILLIS = 1000;

    private final Store store;
    private final Inbox<Input> inbox;
    private final Consumer<Throwable> onFailure;

    /// Released when the thread of the latest download has exited. The thread itself is not
    /// referenced: it would retain its task, and through it every earlier download.
    private CountDownLatch lastEnded = new CountDownLatch(0);

    private @Nullable Download current;

    public SnapshotDownloads(Store store, Inbox<Input> inbox, Consumer<Throwable> onFailure) {
        this.onFailure = onFailure;
        this.store = store;
        this.inbox = inbox;
    }

    /// Starts a download. Peer thread.
    ///
    /// @param number identifies the download in its result
    void begin(long number, SnapshotFetch from, long zxid) {
        var download = new Download(number, from, zxid);
        CountDownLatch previous = lastEnded;
        var ended = new CountDownLatch(1);
        lastEnded = ended;
        current = download;
        Thread.ofPlatform()
                .name("snapshot-fetch")
                .daemon()
                .start(() -> {
                    try {
                        download.run(previous);
                    } finally {
                        ended.countDown();
                    }
                });
    }

    /// Cancels a download without waiting for its thread. What it has written is deleted. Peer
    /// thread.
    void cancel(long number) {
        Download download = current;
        if (download != null && download.number == number) {
            current = null;
            download.close();
            download.cancel();
        }
    }

    /// The downloaded checkpoint is in use, so it must no longer be deleted. Peer thread.
    void installed() {
        current = null;
    }

    /// Stops a running download without waiting for its thread. Its files are kept, since a
    /// complete snapshot may be about to be installed; the next startup deletes files that are not
    /// in use.
    public void stop() {
        Download download = current;
        if (download != null) {
            download.close();
        }
    }

    private final class Download {
        private final long number;
        private final SnapshotFetch connection;
        private final long zxid;

        private final CountDownLatch cancelled = new CountDownLatch(1);

        // Guarded by this.
        private boolean discarded;
        private @Nullable SnapshotReceiver received;

        Download(long number, SnapshotFetch from, long zxid) {
            this.number = number;
            this.connection = from;
            this.zxid = zxid;
        }

        void close() {
            try {
                connection.close();
            } catch (IOException e) {
                LOG.atDebug().setCause(e).log("closing a connection failed");
            }
        }

        /// Cancels the download. A complete snapshot is deleted here, on another thread; an
        /// incomplete one is deleted by the downloading thread.
        synchronized void cancel() {
            discarded = true;
            cancelled.countDown();
            SnapshotReceiver unwanted = received;
            received = null;
            if (unwanted != null) {
                Thread.ofPlatform().name("snapshot-delete").daemon().start(() -> delete(unwanted));
            }
        }

        /// Returns false if the download was canceled meanwhile.
        private synchronized boolean keepIfWanted(SnapshotReceiver receiver) {
            received = discarded ? null : receiver;
            return !discarded;
        }

        void run(CountDownLatch previous) {
            SnapshotReceiver receiver = null;
            try {
                previous.await();
                LOG.atInfo().addKeyValue("zxid", Zxid.text(zxid)).log("fetching a snapshot");
                receiver = store.receiveSnapshot(zxid);
                connection.run(receiver::accept);
                Tree tree = receiver.finish();
                LOG.atInfo()
                        .addKeyValue("zxid", Zxid.text(zxid))
                        .addKeyValue("znodes", tree == null ? "not loaded yet" : tree.znodeCount())
                        .log("snapshot fetched");
                Input fetched =
                        tree == null
                                ? new Input.SnapshotStored(number, receiver.configuration())
                                : new Input.SnapshotLoaded(number, tree);
                if (!keepIfWanted(receiver)) {
                    delete(receiver);
                    return;
                }
                inbox.add(List.of(fetched, new Input.PeerEvent(new Event.SnapshotFetched(number))));
                if (tree == null && receiver.awaitInstalled()) {
                    loadInstalled();
                }
            } catch (IOException | IllegalArgumentException | IllegalStateException e) {
                LOG.atWarn()
                        .addKeyValue("zxid", Zxid.text(zxid))
                        .log("fetching the snapshot failed: {}", e.toString());
                if (receiver != null) {
                    delete(receiver);
                }
                pause();
                String reason = Objects.requireNonNullElse(e.getMessage(), e.toString());
                inbox.add(new Input.PeerEvent(new Event.SnapshotFailed(number, reason)));
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }

        /// The old tree is gone by now, so the member cannot continue without the new one.
        private void loadInstalled() {
            try {
                Tree tree = store.loadInstalledSnapshot();
                if (tree != null) {
                    LOG.atInfo()
                            .addKeyValue("zxid", Zxid.text(zxid))
                            .addKeyValue("znodes", tree.znodeCount())
                            .log(
                                    "snapshot loaded from disk, since the heap had no room for two"
                                            + " trees");
                    inbox.add(new Input.InstalledSnapshotLoaded(tree));
                }
            } catch (IOException | RuntimeException e) {
                onFailure.accept(e);
            }
        }

        /// Waits briefly, unless canceled: downloads that fail immediately would otherwise be
        /// retried dozens of times a second.
        private void pause() {
            try {
                var _ = cancelled.await(RETRY_PAUSE_MILLIS, TimeUnit.MILLISECONDS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }

        private void delete(SnapshotReceiver receiver) {
            try {
                store.abandonSnapshot(receiver);
            } catch (IOException e) {
                LOG.atWarn()
                        .log(
                                "an unused snapshot could not be deleted; the next start deletes"
                                        + " it: {}",
                                e.toString());
            }
        }
    }
}
