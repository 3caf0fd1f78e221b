package dev.ensemble.server.tool;

import dev.ensemble.server.config.Config;
import dev.ensemble.server.node.Machine;
import dev.ensemble.server.node.ServerNode;
import dev.ensemble.server.store.disk.Disk;
import dev.ensemble.server.testkit.SharedNumber;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.OptionalInt;
import java.util.concurrent.TimeUnit;

/// `ensemble serve` on a disk whose syncs a test can slow down or block, without root.
///
/// Its arguments are the configuration file, the myid, and the file of a [SharedNumber] with the
/// duration of a sync in milliseconds. The checkpoint's own syncs, in RocksDB, are not affected.
public final class SlowDiskMember {
    /// A sync with this duration returns only after the duration has been lowered.
    public static final long HANGS = Long.MAX_VALUE;

    private final SharedNumber syncMillis;

    private SlowDiskMember(SharedNumber syncMillis) {
        this.syncMillis = syncMillis;
    }

    public static void main(String[] args) throws Exception {
        Config config = Config.load(Path.of(args[0]), OptionalInt.of(Integer.parseInt(args[1])));
        var member = new SlowDiskMember(new SharedNumber(Path.of(args[2])));
        var machine = new Machine(Machine.REAL.wallMillis(), disk -> member.slow(Disk.class, disk));
        Serve.cacheNamesBriefly();
        System.exit(Serve.run(() -> ServerNode.start(config, null, machine)));
    }

    private <T> T slow(Class<T> type, T real) {
        InvocationHandler handler =
                (_, method, arguments) -> {
                    switch (method.getName()) {
                        case "isInMemory" -> {
                            return false; // Otherwise the member loop writes the log itself.
                        }
                        case "force", "syncDirectory" -> awaitSync();
                        default -> {}
                    }
                    try {
                        Object result = method.invoke(real, arguments);
                        return result instanceof Disk.File file
                                ? slow(Disk.File.class, file)
                                : result;
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                };
        return type.cast(
                Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }

    private void awaitSync() throws InterruptedException {
        for (long millis = 0; millis < syncMillis.get(); millis += 10) {
            TimeUnit.MILLISECONDS.sleep(10); // This delay is the fault.
        }
    }
}
