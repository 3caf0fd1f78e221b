package dev.ensemble.server.model;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;

/// The address and identities of a writer, as the header of a transaction stores them: one line
/// `scheme:name` for each identity, without password hashes.
///
/// The leader stamps the first write of a session, and stamps again when the identities change. So
/// the writer of a transaction is the latest stamp of its session in the same epoch. The leader
/// forgets all stamps every [#REPEAT_TXNS] transactions or [#REPEAT_BYTES], which bounds its table
/// and how far a reader has to look back.
///
/// @param address null if unknown
/// @param identities `scheme:name` of all but the address
/// @param action what was done through the admin port; null for the write of a client
public record ClientStamp(
        @Nullable String address, List<String> identities, @Nullable String action) {
    public static final int REPEAT_TXNS = 16_384;
    public static final int REPEAT_BYTES = 4 << 20;

    private static final int MAX_CHARS = 200;
    private static final String ADDRESS = "ip:";
    private static final String ACTION = "!";

    /// Returns the stamp of a client. A long one is truncated.
    public static String encode(List<Id> identities) {
        var text = new StringBuilder();
        for (Id identity : identities) {
            if (text.length() >= MAX_CHARS) {
                break;
            }

            text.append(text.isEmpty() ? "" : "\n").append(identity.scheme()).append(':');
            // A name that a client chose must not look like a second identity.
            text.append(identity.withoutSecret().replace('\n', '?'));
        }
        return shortened(text.toString());
    }

    /// Returns the stamp of a write through the admin port.
    ///
    /// @param caller `scheme:name`, or the kind of a token
    public static String encode(String action, String address, String caller) {
        return shortened(
                ACTION + action + "\n" + ADDRESS + address + "\n" + caller.replace('\n', '?'));
    }

    private static String shortened(String stamp) {
        return stamp.length() <= MAX_CHARS ? stamp : stamp.substring(0, MAX_CHARS) + "...";
    }

    public static ClientStamp decode(String stamp) {
        String address = null;
        String action = null;
        var identities = new ArrayList<String>();
        for (String line : stamp.split("\n", -1)) {
            if (line.startsWith(ACTION)) {
                action = line.substring(ACTION.length());
            } else if (line.startsWith(ADDRESS)) {
                address = line.substring(ADDRESS.length());
            } else if (!line.isEmpty()) {
                identities.add(line);
            }
        }
        return new ClientStamp(address, List.copyOf(identities), action);
    }
}
