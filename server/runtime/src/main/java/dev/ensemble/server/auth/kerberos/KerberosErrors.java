package dev.ensemble.server.auth.kerberos;

import dev.ensemble.server.text.Text;

import java.io.IOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;

/// Explains the JDK's Kerberos errors, which hide their cause behind "GSS initiate failed".
public final class KerberosErrors {
    private static final int MAX_CHARS_SHOWN = 256;

    private KerberosErrors() {}

    /// Returns the innermost cause, with a hint on how to fix it if one is known.
    public static String describe(Throwable failure) {
        var all = new StringBuilder();
        String cause = failure.getClass().getSimpleName();
        boolean isNetwork = false;
        for (Throwable each = failure; each != null; each = each.getCause()) {
            // The JDK first reports any error from the KDC as "Identifier doesn't match".
            if (each.getMessage() != null && !each.getMessage().startsWith("Identifier doesn't")) {
                cause = each.getMessage().strip();
                all.append(cause).append('\n');
                isNetwork =
                        each instanceof IOException
                                && each.getClass().getPackageName().equals("java.net");
            }
        }
        return printable(cause)
                + (isNetwork
                        ? ": cannot reach the KDC that krb5.conf names"
                        : hint(all.toString()));
    }

    /// The numbers are the error codes of RFC 4120 section 7.5.9.
    private static String hint(String messages) {
        if (messages.contains("(37)") || messages.contains("(33)")) {
            return ": the clocks of client, server and KDC may differ by 5 minutes at most; this"
                    + " host has "
                    + Instant.now().truncatedTo(ChronoUnit.SECONDS);
        } else if (messages.contains("(32)")) {
            return ": the client must log in again, or a clock is wrong";
        } else if (messages.contains("(7)")) {
            return ": the KDC does not know the server's principal";
        } else if (messages.contains("(6)")) {
            return ": the KDC does not know the client's principal";
        } else if (messages.contains("(24)") || messages.contains("Checksum failed")) {
            return ": the key in the keytab is not the one that the KDC has; export it again";
        } else if (messages.contains("not supported/enabled") || messages.contains("(14)")) {
            return ": Java disables RC4 and DES; give the principal AES keys, or set"
                    + " allow_weak_crypto = true in krb5.conf";
        } else if (messages.contains("Cannot locate")) {
            return ": krb5.conf must have default_realm, and a kdc for each realm";
        }
        return "";
    }

    /// Truncates text received from the network, and replaces its control characters.
    static String printable(String text) {
        String shown =
                text.length() > MAX_CHARS_SHOWN ? text.substring(0, MAX_CHARS_SHOWN) + "..." : text;
        return Text.masked(shown);
    }
}
