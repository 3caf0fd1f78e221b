package dev.ensemble.server.shell;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.Reply;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.shell.client.Response;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// Commands that work on a whole subtree.
final class SubtreeCommands {
    /// Default number of pending requests.
    private static final int BATCH = 1000;

    private SubtreeCommands() {}

    private interface Visitor {
        void visit(String path) throws IOException, RejectedException, UsageException;
    }

    /// Prints every path of a subtree.
    static void list(Shell shell, String root)
            throws IOException, RejectedException, UsageException {
        walk(shell, root, shell::print);
    }

    /// Visits a subtree level by level, as `zkCli.sh` does. Skips znodes that were deleted
    /// meanwhile, except the root.
    private static void walk(Shell shell, String root, Visitor visitor)
            throws IOException, RejectedException, UsageException {
        var left = new ArrayDeque<String>();
        left.add(root);
        while (!left.isEmpty()) {
            String path = left.remove();
            Response answer =
                    shell.call(new Request.GetChildren(shell.serverPath(path), false, false));
            if (answer.is(Code.NO_NODE) && !path.equals(root)) {
                continue;
            }
            if (!(answer.reply() instanceof Reply.Children(var names, _))) {
                throw RejectedException.of(answer, path);
            }
            if (path.equals(root)) {
                visitor.visit(root);
            }
            for (String name : names.stream().sorted().toList()) {
                String child = path.equals("/") ? "/" + name : path + "/" + name;
                visitor.visit(child);
                left.add(child);
            }
        }
    }

    /// Deletes a subtree, children before parents. Other clients may delete znodes in it at the
    /// same time.
    static void deleteAll(Shell shell, Arguments args)
            throws IOException, RejectedException, UsageException {
        String root = args.word(0);
        if (root.equals("/")) {
            throw new UsageException("deleteall / would delete everything; name a path below it");
        }
        int batch = batch(args.options().getOrDefault('b', Integer.toString(BATCH)));
        var paths = new ArrayList<String>();
        walk(shell, root, paths::add);
        var inFlight = new ArrayDeque<CompletableFuture<Response>>();
        var asked = new ArrayDeque<String>();
        for (String path : paths.reversed()) {
            if (inFlight.size() == batch) {
                deleted(shell, inFlight.remove(), asked.remove());
            }
            inFlight.add(shell.client().send(new Request.Delete(shell.serverPath(path), -1)));
            asked.add(path);
        }
        while (!inFlight.isEmpty()) {
            deleted(shell, inFlight.remove(), asked.remove());
        }
    }

    private static void deleted(Shell shell, CompletableFuture<Response> sent, String path)
            throws IOException, RejectedException {
        Response answer = shell.client().await(sent);
        if (!answer.ok() && !answer.is(Code.NO_NODE)) {
            throw RejectedException.of(answer, path);
        }
    }

    private static int batch(String text) throws UsageException {
        try {
            int batch = Integer.parseInt(text);
            if (batch >= 1 && batch <= 10 * BATCH) {
                return batch;
            }
        } catch (NumberFormatException _) {
            // Reported below.
        }
        throw new UsageException(
                "-b " + text + ": the batch size must be an integer from 1 to " + 10 * BATCH);
    }

    static void setAcl(Shell shell, String root, List<Acl> acl, Arguments args)
            throws IOException, RejectedException, UsageException {
        int version = args.version();
        walk(
                shell,
                root,
                path -> {
                    var request = new Request.SetAcl(shell.serverPath(path), acl, version);
                    CliCommands.printStatIfAsked(shell, args, shell.ask(request, path));
                });
    }
}
