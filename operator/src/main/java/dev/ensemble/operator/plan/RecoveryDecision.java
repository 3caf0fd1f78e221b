package dev.ensemble.operator.plan;

import io.fabric8.kubernetes.api.model.HasMetadata;

import org.jspecify.annotations.Nullable;

import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// An approved recovery. Its [#text], `TIME.UID,MYID,ZXID`, is stored in the status and in
/// annotations, and members get it as `--recovery`. The text of a later decision sorts after that
/// of an earlier one.
///
/// @param id the time of the approval and the uid of the `EnsembleRecovery`
/// @param myid the member whose data the ensemble continues with
/// @param zxid the end of that member's log; [#BACKUP] if a backup replaces its data
public record RecoveryDecision(String id, int myid, String zxid) {
    static final String BACKUP = "0x0";

    private static final Pattern TEXT = Pattern.compile("([^,]*),([0-9]{1,3}),([^,]*)");
    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("yyyyMMdd'T'HHmmss'Z'").withZone(ZoneOffset.UTC);

    static RecoveryDecision of(Instant now, String uid, int myid, String zxid) {
        return new RecoveryDecision(TIME.format(now) + "." + uid, myid, zxid);
    }

    /// Returns null if the text is missing or malformed, since anyone may edit an annotation.
    public static @Nullable RecoveryDecision parse(@Nullable String text) {
        Matcher parts = TEXT.matcher(text == null ? "" : text);
        return parts.matches()
                ? new RecoveryDecision(
                        parts.group(1), Integer.parseInt(parts.group(2)), parts.group(3))
                : null;
    }

    public String text() {
        return id + "," + myid + "," + zxid;
    }

    /// Returns the time of the approval, such as `20260131T120000Z`.
    public String time() {
        return id.split("\\.", 2)[0];
    }

    public boolean restoresBackup() {
        return zxid.equals(BACKUP);
    }

    /// Returns whether the approval was given in an earlier second than the resource's creation.
    boolean predates(HasMetadata resource) {
        String created = resource.getMetadata().getCreationTimestamp();
        return created != null && TIME.format(Instant.parse(created)).compareTo(id) > 0;
    }
}
