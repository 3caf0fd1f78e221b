package dev.ensemble.server.client.budget;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Request;

import org.jspecify.annotations.Nullable;

import java.util.List;

/// Estimates the heap that a request holds from decoding to its reply.
public final class RequestFootprint {
    /// The request object and its entries in the queues of the connection and of the member.
    private static final int REQUEST_BYTES = 256;

    /// The objects of one list element: a path, an ACL entry or an operation of a multi.
    private static final int ELEMENT_BYTES = 64;

    /// The objects of one result of a multi or multiRead, with its Stat.
    private static final int RESULT_BYTES = 128;

    private RequestFootprint() {}

    /// Returns the estimate for a request without lists, which is known before the frame is
    /// decoded.
    ///
    /// Strings can take two bytes for each byte of the frame, and data is copied into a
    /// transaction.
    public static long ofFrame(int frameBytes) {
        return REQUEST_BYTES + 2L * frameBytes;
    }

    /// Returns the longest frame for which [#ofFrame] is within `heapBytes`.
    public static long maxFrameBytes(long heapBytes) {
        return (heapBytes - REQUEST_BYTES) / 2;
    }

    /// Returns what the elements of lists add to [#ofFrame]. An element can take many times its
    /// encoded size.
    public static long ofLists(Request request) {
        return switch (request) {
            case Request.Create create -> ofAcl(create.acl());
            case Request.SetAcl set -> ofAcl(set.acl());
            case Request.Multi(var parts) -> ofParts(parts);
            case Request.MultiRead(var parts) -> ofParts(parts);
            case Request.SetWatches set ->
                    of(set.data())
                            + of(set.exist())
                            + of(set.child())
                            + of(set.persistent())
                            + of(set.recursive());
            default -> 0;
        };
    }

    private static long ofParts(List<? extends Request> parts) {
        long bytes = 0;
        for (Request part : parts) {
            bytes += ELEMENT_BYTES + RESULT_BYTES + ofLists(part);
        }
        return bytes;
    }

    /// The first entry is part of [#REQUEST_BYTES].
    private static long ofAcl(@Nullable List<Acl> acl) {
        return acl == null || acl.size() <= 1 ? 0 : 2 * of(acl);
    }

    private static long of(@Nullable List<?> list) {
        return list == null ? 0 : (long) ELEMENT_BYTES * list.size();
    }
}
