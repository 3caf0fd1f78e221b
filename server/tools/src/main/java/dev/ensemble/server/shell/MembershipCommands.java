package dev.ensemble.server.shell;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.ensemble.server.files.FileProblem;
import dev.ensemble.server.files.TextFile;
import dev.ensemble.server.model.Reply;
import dev.ensemble.server.model.Request;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Locale;
import java.util.stream.Collectors;

/// Commands that show and change the members of the ensemble.
final class MembershipCommands {
    private static final String CONFIG = "/zookeeper/config";
    private static final String VERSION = "version=";

    private MembershipCommands() {}

    static void config(Shell shell, Arguments args) throws IOException, RejectedException {
        if (shell.ask(new Request.GetData(CONFIG, args.has('w')), CONFIG)
                instanceof Reply.Data got) {
            String text = got.data() == null ? "" : new String(got.data(), UTF_8);
            shell.print(args.has('c') ? forClients(text) : text);
            if (args.has('s')) {
                shell.print(got.stat());
            }
        }
    }

    /// Returns the version, then the client addresses.
    private static String forClients(String text) {
        String version = "";
        var addresses = new ArrayList<String>();
        for (String line : text.lines().toList()) {
            int semicolon = line.indexOf(';');
            if (line.startsWith(VERSION)) {
                version = line.substring(VERSION.length());
            } else if (line.startsWith("server.") && semicolon >= 0) {
                String address = line.substring(semicolon + 1);
                addresses.add(address.contains(":") ? address : "0.0.0.0:" + address);
            }
        }
        return version + " " + String.join(",", addresses);
    }

    static void reconfig(Shell shell, Arguments args)
            throws IOException, RejectedException, UsageException {
        boolean whole = args.has('f') || args.has('m');
        boolean steps = args.has('a') || args.has('r');
        if (whole && steps) {
            throw new UsageException(
                    "Can't use -file or -members together with -add or -remove (mixing"
                            + " incremental and non-incremental modes is not allowed)");
        }
        if (args.has('f') && args.has('m')) {
            throw new UsageException(
                    "Can't use -file and -members together (conflicting non-incremental modes)");
        }
        if (!whole && !steps) {
            throw new UsageException("usage: " + CliCommands.usage("reconfig"));
        }
        String file = args.options().get('f');
        var request =
                new Request.Reconfig(
                        list(args, 'a'),
                        list(args, 'r'),
                        file == null ? list(args, 'm') : members(file),
                        version(args));
        if (shell.ask(request, "reconfig") instanceof Reply.Data got) {
            shell.print("Committed new configuration:");
            shell.print(got.data() == null ? "" : new String(got.data(), UTF_8));
            if (args.has('s')) {
                shell.print(got.stat());
            }
        }
    }

    private static @Nullable String list(Arguments args, char option) {
        String value = args.options().get(option);
        return value == null ? null : value.toLowerCase(Locale.ROOT);
    }

    /// Returns the member lines of a configuration file (`server.N=...`), separated by commas.
    private static String members(String file) throws UsageException, IOException {
        String text;
        try {
            text = TextFile.read(Path.of(file));
        } catch (IOException e) {
            throw new UsageException("-file " + FileProblem.describe(e));
        }
        String members =
                text.lines()
                        .map(TextFile::strip)
                        .filter(line -> line.matches("(server|group|weight)\\..*"))
                        .collect(Collectors.joining(","));
        if (members.isEmpty()) {
            throw new UsageException("-file " + file + ": it has no line server.N=...");
        }
        return members;
    }

    /// Returns the expected version of the current configuration, given in hexadecimal; -1: any.
    private static long version(Arguments args) throws UsageException {
        String version = args.options().get('v');
        if (version == null) {
            return -1;
        }
        try {
            return Long.parseLong(version, 16);
        } catch (NumberFormatException _) {
            throw new UsageException(
                    "-v " + version + ": the version of a configuration is hexadecimal");
        }
    }
}
