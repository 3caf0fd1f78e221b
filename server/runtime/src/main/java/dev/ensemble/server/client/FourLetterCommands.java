package dev.ensemble.server.client;

import dev.ensemble.server.client.stats.FourLetterWords;
import dev.ensemble.server.client.stats.ServerInfo;
import dev.ensemble.server.tree.Tree;

import org.jspecify.annotations.Nullable;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;

/// Executes four-letter commands. Any thread.
final class FourLetterCommands {
    private final ClientServer server;
    private final ServerInfo info;

    FourLetterCommands(ClientServer server, ServerInfo info) {
        this.server = server;
        this.info = info;
    }

    boolean isAllowed(FourLetterWords.Word word) {
        Set<String> allowed = server.settings().fourLetterWords();
        return switch (word) {
            case SRVR -> true;
            // This command has no name in `4lw.commands.whitelist`: it is allowed if all others
            // are.
            case TELNET ->
                    Arrays.stream(FourLetterWords.Word.values())
                            .allMatch(each -> each == word || isAllowed(each));
            default -> allowed.contains("*") || allowed.contains(word.toString());
        };
    }

    /// Executes a command and sends the answer, on the connection's thread.
    void answer(
            FourLetterWords.Word word,
            long argument,
            ClientConnection connection,
            Executor thread) {
        ClientReports.Kind kind = isAllowed(word) ? reportKind(word) : null;
        boolean secure = connection.identities.isSecure();
        if (kind == null) {
            send(word, execute(word, argument, secure), () -> {}, connection, thread);
            return;
        }
        var _ =
                server.reports()
                        .tryReserve(kind)
                        .thenAccept(release -> {
                            CompletionStage<String> text =
                                    release == null
                                            ? done(ClientReports.NO_MEMORY + "\n")
                                            : done("").thenCompose(
                                                            _ -> execute(word, argument, secure));
                            send(
                                    word,
                                    text,
                                    release == null ? () -> {} : release,
                                    connection,
                                    thread);
                        });
    }

    /// @param release releases the report's reservation; its text is then charged to the connection
    private static void send(
            FourLetterWords.Word word,
            CompletionStage<String> text,
            Runnable release,
            ClientConnection connection,
            Executor thread) {
        var _ =
                text.thenApply(each -> each.getBytes(StandardCharsets.UTF_8))
                        .whenCompleteAsync(
                                (bytes, failure) -> {
                                    release.run();
                                    if (failure == null) {
                                        connection.run(c -> c.sendCommandAnswer(bytes));
                                    } else {
                                        LoopConnections.stopProcessIfOutOfMemory(failure);
                                        connection.close(
                                                "failed to answer the four-letter command "
                                                        + word
                                                        + ": "
                                                        + failure);
                                    }
                                },
                                thread);
    }

    /// Returns null if the length of the answer does not depend on the clients.
    private static ClientReports.@Nullable Kind reportKind(FourLetterWords.Word word) {
        return switch (word) {
            case STAT, CONS -> ClientReports.Kind.CONNECTIONS_AS_TEXT;
            case DUMP -> ClientReports.Kind.SESSIONS;
            case WCHS -> ClientReports.Kind.WATCH_SUMMARY;
            case WCHC, WCHP -> ClientReports.Kind.WATCHES;
            default -> null;
        };
    }

    /// @param argument number that followed the command; 0 for commands without one
    /// @param secure whether the command came over TLS. `stat` and `cons` list only connections of
    ///   the same kind
    private CompletionStage<String> execute(
            FourLetterWords.Word word, long argument, boolean secure) {
        if (!isAllowed(word)) {
            return done(FourLetterWords.notAllowed(word));
        }
        boolean serving = server.isServing();
        if (!serving && !server.isReadOnly() && !word.isAlwaysAnswered()) {
            return done(notServing(word));
        }
        Tree tree = server.tree();
        return switch (word) {
            case RUOK -> done("imok");
            case ISRO -> done(serving ? "rw" : server.isReadOnly() ? "ro" : "null");
            case SRVR -> done(FourLetterWords.server(info, server.stats(), tree, null));
            case STAT ->
                    lines(false, secure)
                            .thenApply(lines ->
                                    FourLetterWords.server(info, server.stats(), tree, lines));
            case MNTR -> done(FourLetterWords.monitor(info, server.stats(), tree));
            case CONF -> CompletableFuture.supplyAsync(info::configuration);
            case ENVI -> done(FourLetterWords.environment(info.environment()));
            case CONS -> lines(true, secure).thenApply(FourLetterWords::connections);
            case DUMP ->
                    info.sessionDeadlines()
                            .thenCombineAsync(
                                    server.reports().connectionDeadlines(),
                                    (sessions, connections) ->
                                            FourLetterWords.dump(tree, sessions, connections));
            case WCHS -> server.reports().watchSummary().thenApply(FourLetterWords::watchSummary);
            case WCHC -> server.reports().watches().thenApply(FourLetterWords::watchesBySession);
            case WCHP -> server.reports().watches().thenApply(FourLetterWords::watchesByPath);
            case HASH -> done(FourLetterWords.digests(server.digests()));
            case DIRS -> CompletableFuture.supplyAsync(() -> FourLetterWords.directories(info));
            case SRST -> server.resetStats().thenApply(_ -> "Server stats reset.\n");
            case CRST -> server.resetConnections().thenApply(_ -> "Connection stats reset.\n");
            case GTMK -> done(Long.toString(server.traceMask()));
            case STMK -> {
                server.traceMask(argument);
                yield done(Long.toString(argument));
            }
            case TELNET -> done("");
        };
    }

    /// Returns the reply for a member that is not serving. Only `srvr` includes the reason: people
    /// read that one, while tools compare the other replies with ZooKeeper's text.
    private String notServing(FourLetterWords.Word word) {
        String reason = info.reasonNotServing();
        return switch (word) {
            case HASH -> FourLetterWords.NOT_SERVING.stripTrailing();
            case SRVR -> FourLetterWords.NOT_SERVING + (reason == null ? "" : reason + "\n");
            default -> FourLetterWords.NOT_SERVING;
        };
    }

    private CompletionStage<List<String>> lines(boolean whole, boolean secure) {
        return server.reports()
                .connections()
                .thenApply(all ->
                        all.stream()
                                .filter(each -> each.secure() == secure)
                                .map(each -> each.line(whole))
                                .toList());
    }

    private static CompletionStage<String> done(String text) {
        return CompletableFuture.completedStage(text);
    }
}
