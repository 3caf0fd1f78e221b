package dev.ensemble.server.client.budget;

import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.Objects;
import java.util.SequencedMap;

/// Large arrays that unsent replies refer to: the data of a znode, or an encoded child list.
///
/// Such a reply keeps the array alive after the tree has replaced it, so the array is charged. It
/// is charged once, to the connection that has held it longest: 200 slow readers of one znode of 1
/// MB cost 1 MB. Owned by one I/O thread.
final class SharedArrays {
    /// The holders of each array with their reference counts. The first holder is charged.
    private final IdentityHashMap<byte[], SequencedMap<MemoryAccount, Integer>> holders =
            new IdentityHashMap<>();

    boolean contains(byte[] array) {
        return holders.containsKey(array);
    }

    void retain(byte[] array, MemoryAccount account) {
        boolean isNew = !contains(array);
        if (isNew) {
            account.charge(Pool.HEAP, array.length);
        }
        holders.computeIfAbsent(array, _ -> new LinkedHashMap<>()).merge(account, 1, Integer::sum);
    }

    void release(byte[] array, MemoryAccount account) {
        SequencedMap<MemoryAccount, Integer> all = Objects.requireNonNull(holders.get(array));
        boolean wasCharged = all.firstEntry().getKey().equals(account);
        Integer left = all.computeIfPresent(account, (_, count) -> count == 1 ? null : count - 1);
        if (all.isEmpty()) {
            holders.remove(array);
            account.release(Pool.HEAP, array.length);
        } else if (wasCharged && left == null) {
            account.add(Pool.HEAP, -array.length);
            all.firstEntry().getKey().add(Pool.HEAP, array.length);
        }
    }
}
