package dev.ensemble.server.process;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/// Polls, once a second, the files that may change while a member runs: the configuration,
/// certificates, and the superuser's files.
///
/// A dedicated thread checks all of them, since a hung file system must not block anything else. It
/// compares content, not timestamps, which may be preserved. It does not use operating system
/// notifications either: a mounted ConfigMap or Secret is a symlink to a directory that is
/// replaced, which some file systems do not report.
public final class FileWatcher implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(FileWatcher.class);
    private static final long CHECK_SECONDS = 1;

    /// A file, or something else that changes without a notification.
    public interface WatchedFile {
        /// Reads the file and applies its content if it has changed.
        void check() throws InterruptedException;
    }

    private final List<WatchedFile> files;
    private final CountDownLatch stop = new CountDownLatch(1);
    private final Thread thread =
            Thread.ofPlatform().name("file-watch").daemon().unstarted(this::run);

    /// @param all what to check, in this order
    public FileWatcher(List<WatchedFile> all) {
        this.files = List.copyOf(all);
    }

    public void start() {
        thread.start();
    }

    private void run() {
        try {
            while (!stop.await(CHECK_SECONDS, TimeUnit.SECONDS)) {
                for (WatchedFile each : files) {
                    check(each);
                }
            }
        } catch (InterruptedException _) {
            // The member is stopping.
        }
    }

    /// Runs one check. Its failure must not stop the others.
    private static void check(WatchedFile each) throws InterruptedException {
        try {
            each.check();
        } catch (RuntimeException e) {
            LOG.atError()
                    .setCause(e)
                    .log("checking a file for changes failed; retrying at the next check");
        }
    }

    @Override
    public void close() {
        stop.countDown();
        thread.interrupt(); // A check may be waiting for the I/O threads.
    }
}
