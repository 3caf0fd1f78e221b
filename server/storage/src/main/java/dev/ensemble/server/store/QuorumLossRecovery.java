package dev.ensemble.server.store;

import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.disk.Disk;
import dev.ensemble.server.store.disk.KeyValueFile;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// An administrator's decision to continue without a quorum, with the data of one member. Each disk
/// carries it out once.
///
/// @param id unique id of the decision
/// @param survivor myid of the member whose data is kept
/// @param zxid that member's log end at the time of the decision. A log that ends earlier is not
///   the one that was chosen
/// @param timeMillis when the decision is carried out, which determines the new epoch; 0 if unknown
public record QuorumLossRecovery(String id, int survivor, long zxid, long timeMillis) {
    static final KeyValueFile FILE = new KeyValueFile("recovery");
    private static final String ID = "id";
    private static final Pattern TEXT =
            Pattern.compile("([A-Za-z0-9._-]{1,100}),([0-9]{1,3}),0x([0-9a-f]{1,16})");

    /// Creates a decision without a time.
    public QuorumLossRecovery(String id, int survivor, long zxid) {
        this(id, survivor, zxid, 0);
    }

    /// Returns this decision, to be carried out at that time.
    public QuorumLossRecovery at(long nowMillis) {
        return new QuorumLossRecovery(id, survivor, zxid, nowMillis);
    }

    /// Parses a decision of the form `ID,MYID,0xZXID`.
    ///
    /// @throws IllegalArgumentException if the text has another form
    public static QuorumLossRecovery parse(String text) {
        Matcher parts = TEXT.matcher(text);
        if (!parts.matches()) {
            throw new IllegalArgumentException(
                    "'"
                            + text
                            + "' must be ID,MYID,0xZXID, such as 2026-01-31.orders,3,0x200000017");
        }
        return new QuorumLossRecovery(
                parts.group(1),
                Integer.parseInt(parts.group(2)),
                Long.parseUnsignedLong(parts.group(3), 16));
    }

    /// Returns the id of the last decision that this disk carried out; empty if there was none.
    static String lastDone(Disk disk) throws IOException {
        return disk.exists(FILE.name()) ? FILE.text(FILE.read(disk), ID) : "";
    }

    void markDone(Disk disk) throws IOException {
        FILE.write(disk, Map.of(ID, id));
    }

    /// Returns why this disk is not the one that the administrator chose, or null if it is.
    @Nullable String mismatchReason(RecoveredData recovered) {
        if (Long.compareUnsigned(recovered.logEnd(), zxid) < 0) {
            return "its log ends at "
                    + Zxid.text(recovered.logEnd())
                    + ", before "
                    + Zxid.text(zxid)
                    + ", which was its end when the decision was made";
        }
        return recovered.tree().ensemble().members().containsKey(survivor)
                ? null
                : "its own configuration does not contain it";
    }
}
