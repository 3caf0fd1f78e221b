package dev.ensemble.server.tool.diagnosis;

import dev.ensemble.server.config.InvalidConfig;
import dev.ensemble.server.diagnosis.api.Top;
import dev.ensemble.server.files.FileProblem;
import dev.ensemble.server.text.Durations;
import dev.ensemble.server.text.Text;
import dev.ensemble.server.tls.TlsFailure;
import dev.ensemble.server.tool.common.AdminClient;
import dev.ensemble.server.tool.common.AdminCommand;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.BufferedReader;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// `ensemble top`: who and what causes the load, on all members.
@Command(
        name = "top",
        description = {
            "Shows which clients and paths cause the load, who has the watches, and which requests"
                    + " were slow and why.",
            "In a terminal it refreshes until you press Ctrl-C."
        },
        mixinStandardHelpOptions = true)
public final class TopCommand extends AdminCommand {
    private static final Duration REFRESH = Duration.ofSeconds(2);
    private static final Pattern SIZE = Pattern.compile("([0-9]{1,5}) ([0-9]{1,5})");

    @Parameters(
            arity = "0..1",
            paramLabel = "VIEW",
            description = "clients (the default), paths, watches or slow.")
    private String view = "clients";

    @Option(
            names = "--last",
            paramLabel = "DURATION",
            description = "The time to cover, up to 15m. Default: 15s, and 15m for slow.")
    private @Nullable String last;

    @Option(
            names = "--by",
            paramLabel = "KEY",
            description = "Groups clients by session (the default), address or identity.")
    private @Nullable String grouping;

    @Option(
            names = "--sort",
            paramLabel = "ORDER",
            description = "requests (the default), writes, bytes or watches.")
    private @Nullable String order;

    @Option(
            names = "--limit",
            paramLabel = "N",
            description = "The number of rows, up to 500; 15 by default.")
    private int limit = 15;

    @Option(
            names = "--once",
            description = "Prints once and exits, as it does without a terminal or with -o json.")
    private boolean isOnce;

    @Override
    public Integer call() {
        return admin.run(client -> {
            String target =
                    AdminClient.target(
                            "/v1/top", "view", view, "seconds", seconds(), "by", grouping, "sort",
                            order, "limit", limit);
            List<String> first = lines(client.get(target));
            if (isOnce || admin.isJson() || Text.terminal() == null) {
                first.forEach(System.out::println);
            } else {
                refresh(client, target, first);
            }
        });
    }

    private long seconds() {
        String text = last != null ? last : view.equals("slow") ? "15m" : "15s";
        return Durations.ofOption("--last", text, "15m").toSeconds();
    }

    private List<String> lines(String reply) throws IOException {
        return switch (view) {
            case "paths" -> admin.lines(reply, Top.Paths.class, TopViews::paths);
            case "watches" -> admin.lines(reply, Top.Watches.class, TopViews::watches);
            case "slow" -> admin.lines(reply, Top.Slow.class, TopViews::slow);
            default -> admin.lines(reply, Top.Clients.class, TopViews::clients);
        };
    }

    /// Redraws until the process is terminated. No terminal mode is changed, so there is nothing to
    /// restore after Ctrl-C, and the last frame stays on the screen.
    private void refresh(AdminClient client, String target, List<String> first)
            throws InvalidConfig, TlsFailure, IOException {
        try {
            List<String> lines = first;
            while (true) {
                Size screen = screenSize();
                System.out.print(frame(lines, screen.columns(), screen.rows()));
                System.out.flush();
                Thread.sleep(REFRESH);
                try {
                    lines = lines(client.get(target));
                } catch (IOException e) {
                    lines = List.of("Retrying: " + Text.visible(FileProblem.describe(e)));
                }
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    private record Size(int rows, int columns) {}

    /// Returns the size of the terminal; zeros where there is no `stty`. JLine could report it too,
    /// but rewrites the terminal's settings when the process exits.
    private static Size screenSize() {
        var stty =
                new ProcessBuilder("stty", "size")
                        .redirectInput(Redirect.INHERIT)
                        .redirectError(Redirect.DISCARD);
        try (BufferedReader output = stty.start().inputReader()) {
            Matcher size = SIZE.matcher(String.valueOf(output.readLine()));
            if (size.matches()) {
                return new Size(Integer.parseInt(size.group(1)), Integer.parseInt(size.group(2)));
            }
        } catch (IOException _) {
            // Minimal images lack the program.
        }
        return new Size(0, 0);
    }

    /// Returns the output that replaces the screen with these lines. Table rows are truncated at
    /// its edge, and sentences wrap. The last line stays free for the prompt.
    ///
    /// @param width 0 if it is unknown, like `height`
    static String frame(List<String> lines, int width, int height) {
        int columns = width > 0 ? width : Integer.MAX_VALUE;
        var rows = new ArrayList<String>();
        for (String line : lines) {
            boolean isSentence = line.endsWith(".") && !line.contains("  ");
            int from = 0;
            do {
                int to = from + Math.min(line.length() - from, columns);
                rows.add(line.substring(from, to));
                from = to;
            } while (isSentence && from < line.length());
        }
        return rows.stream()
                .limit(height > 1 ? height - 1 : rows.size())
                .map(row -> "\033[K" + row + "\n")
                .collect(Collectors.joining("", "\033[H", "\033[J"));
    }
}
