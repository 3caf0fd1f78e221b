package dev.ensemble.server.memory;

import dev.ensemble.server.memory.HeapLayout.Clients;
import dev.ensemble.server.tree.request.CoordinationReserve;

import org.jspecify.annotations.Nullable;

import java.util.StringJoiner;

/// Checks whether a tree and the clients of one member fit into a heap. A command assumes that the
/// member will have the same heap size as the command itself.
///
/// @param copies how many trees this process holds at a time
public record HeapCheck(HeapLayout heap, Clients clients, int copies) {
    /// Returns the check for data that is read once and whose clients are unknown.
    public static HeapCheck ofThisProcess() {
        return new HeapCheck(HeapLayout.ofThisProcess(), Clients.NONE, 1);
    }

    public HeapCheck with(Clients known) {
        return new HeapCheck(heap, known, copies);
    }

    /// A mirror keeps its tree while it reads a new snapshot, or the files that it compares the
    /// tree with.
    public HeapCheck forMirror() {
        return new HeapCheck(heap, clients, 2);
    }

    /// Returns the size of the largest tree that a command may load. That is more than a member
    /// with the same heap accepts, so every backup can be verified, restored and exported.
    public long loadableBytes() {
        return heap.poolBytes() / copies;
    }

    /// Rejects a tree that is larger than [#loadableBytes].
    public void requireLoadable(long treeBytes) throws HeapTooSmallException {
        if (treeBytes > loadableBytes()) {
            throw tooSmall(treeBytes);
        }
    }

    /// Rejects a tree that would be full from the start, or leave no room for its clients.
    /// ZooKeeper reports neither which watches share a path nor which connections use TLS, so only
    /// the best case must fit. The [#warning] covers the worst case.
    public void requireRoom(long treeBytes) throws HeapTooSmallException {
        if (neededBytes(treeBytes) > heap.heapBytes()) {
            throw tooSmall(treeBytes);
        }
    }

    /// Returns a warning if the tree leaves little or no room for growth; otherwise null.
    public @Nullable String warning(long treeBytes) {
        return recommendedBytes(treeBytes) > heap.heapBytes()
                ? describe(treeBytes) + ". " + advice(treeBytes)
                : null;
    }

    /// Returns the heap that is needed, with the reasons, and the [#warning] if there is one.
    public String report(long treeBytes) {
        String warning = warning(treeBytes);
        return warning == null ? describe(treeBytes) : warning;
    }

    private String describe(long treeBytes) {
        long member = memberBytes(treeBytes);
        long needed = neededBytes(treeBytes);
        long unshared = memberBytes(treeBytes, clients);
        return "the znodes need %d MiB; a member%s needs a heap of at least %d MiB%s%s, and this process has %d MiB"
                .formatted(
                        Math.ceilDiv(treeBytes, 1 << 20),
                        describeClients(),
                        member >> 20,
                        needed > member
                                ? " (%d MiB while it mirrors ZooKeeper)".formatted(needed >> 20)
                                : "",
                        unshared > needed
                                ? ", or about %d MiB if its clients %s"
                                        .formatted(
                                                unshared >> 20,
                                                clients.tlsConnections() > 0
                                                        ? "use TLS and watch different paths"
                                                        : "watch different paths")
                                : "",
                        heap.heapBytes() >> 20);
    }

    private String describeClients() {
        var counts = new StringJoiner(", ", " with its clients (", ")").setEmptyValue("");
        long connections = clients.plaintextConnections() + clients.tlsConnections();
        if (connections > 0) {
            counts.add("connections: " + connections);
        }
        if (clients.watches() > 0) {
            counts.add("watches: " + clients.watches());
        }
        return counts.toString();
    }

    private HeapTooSmallException tooSmall(long treeBytes) {
        return new HeapTooSmallException(
                "not enough memory: " + describe(treeBytes) + ". " + advice(treeBytes));
    }

    private String advice(long treeBytes) {
        return "With room for growth, give this command and every member -Xmx%dm (in ENSEMBLE_JAVA_OPTS; on Kubernetes, raise spec.resources)"
                .formatted(recommendedBytes(treeBytes) >> 20);
    }

    /// Members warn when the tree has reached four fifths of its limit.
    private long recommendedBytes(long treeBytes) {
        return Math.max(neededBytes(treeBytes), memberBytes(treeBytes + treeBytes / 4, clients));
    }

    private long neededBytes(long treeBytes) {
        return Math.max(
                memberBytes(treeBytes), HeapLayout.heapNeeded(copies * treeBytes, Clients.NONE));
    }

    /// Returns the smallest heap of a member in which the tree is not full.
    public long memberBytes(long treeBytes) {
        return memberBytes(treeBytes, clients.bestCase());
    }

    private static long memberBytes(long treeBytes, Clients clients) {
        return HeapLayout.heapNeeded(CoordinationReserve.capacityFor(treeBytes + 1), clients);
    }
}
