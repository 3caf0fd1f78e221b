package dev.ensemble.server.config;

import org.jspecify.annotations.Nullable;

import java.io.File;
import java.util.regex.Pattern;

/// Finds mistakes in a configured path: shell, Windows or other syntax that a configuration file
/// does not interpret.
final class PathCheck {
    private static final Pattern VARIABLE =
            Pattern.compile("\\$\\{|\\$\\(|\\{\\{|(^|/)\\$\\w+(/|$)|%\\w+%");
    private static final Pattern DRIVE = Pattern.compile("^[A-Za-z]:.*");
    private static final Pattern CONTROL = Pattern.compile("\\p{Cntrl}");
    private static final Pattern COMMENT = Pattern.compile("\\s(#|//)");

    private PathCheck() {}

    /// Returns what to write instead; null if the path is fine.
    ///
    /// @param escaped whether the file's syntax has removed a backslash from the value
    static @Nullable String problem(String value, boolean escaped) {
        if (value.startsWith("~")) {
            return "~ is not expanded; it must be the full path, such as "
                    + System.getProperty("user.home")
                    + value.replaceFirst("^~[^/]*", "");
        }
        if (VARIABLE.matcher(value).find()) {
            return "variables are not expanded; it must be the path itself";
        }
        if (ConfigText.isQuoted(value)) {
            return "quotes are part of a path; remove them";
        }
        if (COMMENT.matcher(value).find()) {
            return "remove what follows the path";
        }
        if (DRIVE.matcher(value).matches() && File.separatorChar == '/') {
            return "it must be a path of this system, such as /var/lib/ensemble";
        }
        return escaped || CONTROL.matcher(value).find()
                ? "a \\ in this file must be written \\\\; the path separator is /"
                : null;
    }

    /// Returns whether the path is relative to the working directory without a leading `./` or
    /// `../`.
    static boolean isImplicitlyRelative(String value) {
        return !value.startsWith("/") && !value.startsWith("./") && !value.startsWith("../");
    }
}
