package dev.ensemble.examples;

import static java.nio.charset.StandardCharsets.UTF_8;

import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;

import java.io.IOException;
import java.io.RandomAccessFile;

/// Holds a lock until standard input ends, and appends each input line to a shared ledger file.
///
/// A holder that is paused can lose the lock without noticing. So it sends a fencing token with
/// every write, and the ledger rejects a token that is lower than one it has already seen.
public final class FencedLock extends InterProcessMutex {
    private final CuratorFramework client;

    private FencedLock(CuratorFramework client, String path) {
        super(client, path);
        this.client = client;
    }

    /// Returns the zxid that created the holder's znode. Each later holder has a higher one.
    private long token() throws Exception {
        return client.checkExists().forPath(getLockPath()).getCzxid();
    }

    public static void main(String[] arguments) throws Exception {
        Examples.requireArguments(arguments, "HOSTS", "LEDGER_FILE");
        try (CuratorFramework client = Examples.connect(arguments[0])) {
            var lock = new FencedLock(client, "/examples/java/lock");
            System.out.println("waiting for the lock");
            lock.acquire();
            try {
                long token = lock.token();
                System.out.println("acquired the lock with token " + token);
                for (String line : Examples.input()) {
                    if (!append(arguments[1], token, line)) {
                        System.out.println("rejected: the lock has a newer holder");
                        break;
                    }
                    System.out.println("written");
                }
            } finally {
                lock.release();
            }
        }
    }

    /// Stands for the protected system, which must compare the token and write in one step.
    private static boolean append(String ledger, long token, String text) throws IOException {
        try (var file = new RandomAccessFile(ledger, "rw")) {
            file.getChannel().lock(); // Released when the file is closed.
            for (String line = file.readLine(); line != null; line = file.readLine()) {
                if (Long.parseLong(line.substring(0, line.indexOf(' '))) > token) {
                    return false;
                }
            }
            file.write((token + " " + text + "\n").getBytes(UTF_8));
            return true;
        }
    }
}
