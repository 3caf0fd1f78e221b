package dev.ensemble.server.shell;

import java.io.IOException;
import java.util.List;

/// A command of the shell.
///
/// @param usage its line in `help`, also printed if its arguments are wrong
/// @param flags letters of the options without a value
/// @param valued letters of the options with a value
/// @param least minimum number of arguments besides the options
/// @param most maximum number of arguments besides the options
record CliCommand(
        String name,
        String usage,
        String flags,
        String valued,
        int least,
        int most,
        Action action) {
    interface Action {
        void run(Shell shell, Arguments arguments)
                throws IOException, RejectedException, UsageException;
    }

    void run(Shell shell, List<String> given)
            throws IOException, RejectedException, UsageException {
        Arguments arguments;
        try {
            arguments = Arguments.parse(given, flags, valued);
        } catch (UsageException e) {
            throw new UsageException(e.getMessage() + "\nusage: " + usage);
        }
        int words = arguments.words().size();
        if (words < least || words > most) {
            throw new UsageException("usage: " + usage);
        }
        action.run(shell, arguments);
    }
}
