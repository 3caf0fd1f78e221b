package dev.ensemble.server.shell;

import dev.ensemble.server.model.Reply;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.Stat;
import dev.ensemble.server.model.WatchEvent;
import dev.ensemble.server.shell.client.Client;
import dev.ensemble.server.shell.client.ConnectString;
import dev.ensemble.server.shell.client.Response;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.PrintStream;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/// Runs commands, one after the other, in one session. Results go to `out`, everything else to
/// `err`, as in `zkCli.sh`. The exit codes are for scripts.
public final class Shell implements AutoCloseable {
    public static final int OK = 0;
    public static final int REJECTED = 1;
    public static final int WRONG_USAGE = 2;
    public static final int NOT_CONNECTED = 3;

    static final String WITHOUT_SASL = "warning: continuing without SASL: ";

    /// The format of Java's `Date`, which scripts expect.
    private static final DateTimeFormatter DATE =
            DateTimeFormatter.ofPattern("EEE MMM dd HH:mm:ss zzz yyyy", Locale.US);

    private final PrintStream out;
    private final PrintStream err;
    private final int timeoutMillis;
    private final boolean showState;
    private final Client.Options options;
    private final List<String> history = new ArrayList<>();

    private String where;
    private ConnectString connect;
    private @Nullable Client client;
    private volatile boolean printWatches = true;
    private boolean quit;

    /// @param where connect string
    /// @param timeoutMillis session timeout, also used for connecting
    /// @param showState whether to print changes of the connection too, not only watch events
    /// @throws IllegalArgumentException if the connect string is malformed
    public Shell(
            String where, int timeoutMillis, boolean showState, PrintStream out, PrintStream err) {
        this(where, timeoutMillis, showState, Client.Options.PLAIN, out, err);
    }

    /// Like the constructor above, with options for the connection.
    public Shell(
            String where,
            int timeoutMillis,
            boolean showState,
            Client.Options options,
            PrintStream out,
            PrintStream err) {
        this.options = options;
        this.where = where;
        this.connect = ConnectString.parse(where);
        this.timeoutMillis = timeoutMillis;
        this.showState = showState;
        this.out = out;
        this.err = err;
    }

    /// Connects to a server and waits for the session.
    ///
    /// @return [#OK] or [#NOT_CONNECTED]
    public int connect() {
        close();
        Client started = Client.start(connect, timeoutMillis, options, new Printer());
        client = started;
        try {
            started.awaitConnected(timeoutMillis);
            return OK;
        } catch (IOException e) {
            err.println(e.getMessage());
            return NOT_CONNECTED;
        }
    }

    void connect(String elsewhere) throws UsageException, IOException {
        try {
            connect = ConnectString.parse(elsewhere);
        } catch (IllegalArgumentException e) {
            throw new UsageException(e.getMessage() == null ? elsewhere : e.getMessage());
        }
        where = elsewhere;
        if (connect() != OK) {
            throw new IOException("not connected to " + where);
        }
    }

    /// Closes the session.
    @Override
    public void close() {
        if (client != null) {
            client.close();
        }
    }

    public boolean isQuit() {
        return quit;
    }

    void quit() {
        quit = true;
    }

    /// Returns the prompt of the next line.
    public String prompt() {
        Client.State state = client == null ? Client.State.CLOSED : client.state();
        return "[zk: " + where + "(" + state + ") " + history.size() + "] ";
    }

    /// Runs one line of input.
    ///
    /// @return an exit code
    public int run(String line) {
        List<String> words = Arguments.split(line);
        if (words.isEmpty()) {
            return OK;
        }
        history.add(line.strip());
        return run(words);
    }

    /// Runs a command.
    ///
    /// @param given the command's name and its arguments; at least one element
    /// @return an exit code
    public int run(List<String> given) {
        List<String> words = OlderSyntax.translate(given);
        if (!words.equals(given)) {
            err.println(
                    "note: this form is deprecated; the current one is: "
                            + CliCommands.usage(words.getFirst()));
        }
        CliCommand command = CliCommands.BY_NAME.get(words.getFirst());
        if (command == null) {
            err.println("Command not found: " + words.getFirst() + "; help lists them");
            return WRONG_USAGE;
        }
        try {
            command.run(this, words.subList(1, words.size()));
            return OK;
        } catch (UsageException e) {
            err.println(e.getMessage());
            return WRONG_USAGE;
        } catch (RejectedException e) {
            err.println(e.getMessage());
            return REJECTED;
        } catch (IOException e) {
            err.println(e.getMessage());
            return NOT_CONNECTED;
        }
    }

    List<String> history() {
        return history;
    }

    void printWatches(boolean on) {
        printWatches = on;
    }

    boolean printsWatches() {
        return printWatches;
    }

    void print(String line) {
        out.println(line);
    }

    /// Prints a line that `zkCli.sh` writes to standard error although it is not an error.
    void note(String line) {
        err.println(line);
    }

    void print(Stat stat) {
        print("cZxid = 0x" + Long.toHexString(stat.czxid()));
        print("ctime = " + date(stat.ctime()));
        print("mZxid = 0x" + Long.toHexString(stat.mzxid()));
        print("mtime = " + date(stat.mtime()));
        print("pZxid = 0x" + Long.toHexString(stat.pzxid()));
        print("cversion = " + stat.cversion());
        print("dataVersion = " + stat.version());
        print("aclVersion = " + stat.aversion());
        print("ephemeralOwner = 0x" + Long.toHexString(stat.ephemeralOwner()));
        print("dataLength = " + stat.dataLength());
        print("numChildren = " + stat.numChildren());
    }

    private static String date(long millis) {
        return Instant.ofEpochMilli(millis).atZone(ZoneId.systemDefault()).format(DATE);
    }

    Client client() throws IOException {
        if (client == null || client.state() == Client.State.CLOSED) {
            throw new IOException("Not connected");
        }
        return client;
    }

    /// Returns the response, which may be an error.
    Response call(Request request) throws IOException {
        return client().call(request);
    }

    /// Returns the reply to a successful request.
    ///
    /// @param path the path that an error message names
    Reply ask(Request request, String path) throws IOException, RejectedException {
        Response answer = call(request);
        if (!answer.ok()) {
            throw RejectedException.of(answer, onServer(path));
        }
        return answer.reply();
    }

    /// Error messages name the path on the server, since the missing znode may be the chroot of the
    /// connect string.
    private String onServer(String path) {
        String chroot = connect.chroot();
        return chroot.isEmpty() || !path.startsWith("/") || path.startsWith("/zookeeper/")
                ? path
                : path.equals("/") ? chroot : chroot + path;
    }

    /// Returns the path on the server for a path that the user has typed.
    ///
    /// Checks the syntax here, since servers answer a read of most malformed paths as if the znode
    /// did not exist.
    String serverPath(String path) throws UsageException {
        if (!path.startsWith("/")) {
            throw new UsageException("Path must start with / character");
        }
        if (path.length() > 1 && path.endsWith("/")) {
            throw new UsageException("Path must not end with / character");
        }
        int empty = path.indexOf("//");
        if (empty >= 0) {
            throw new UsageException(
                    "Invalid path string \""
                            + path
                            + "\" caused by empty node name specified @"
                            + (empty + 1));
        }
        if (connect.chroot().isEmpty()) {
            return path;
        }
        return path.equals("/") ? connect.chroot() : connect.chroot() + path;
    }

    /// Returns the path to print for a path on the server.
    String clientPath(String path) {
        String chroot = connect.chroot();
        if (chroot.isEmpty() || !path.startsWith(chroot)) {
            return path;
        }
        return path.length() == chroot.length() ? "/" : path.substring(chroot.length());
    }

    /// Returns the children of a path, for completion; empty after any error.
    public List<String> children(String path) {
        try {
            Response answer = call(new Request.GetChildren(serverPath(path), false, false));
            return answer.reply() instanceof Reply.Children children
                    ? children.names().stream().sorted().toList()
                    : List.of();
        } catch (IOException | UsageException _) {
            return List.of();
        }
    }

    /// Prints events in the format of `zkCli.sh`.
    private final class Printer implements Client.Listener {
        private boolean wasConnected;

        @Override
        public void fired(int type, String path, long zxid) {
            if (printWatches) {
                print("SyncConnected", typeName(type), clientPath(path), zxid);
            }
        }

        @Override
        public void loginSkipped(String reason) {
            err.println(WITHOUT_SASL + reason);
        }

        @Override
        public void changed(Client.State state) {
            boolean first = state == Client.State.CONNECTED && !wasConnected;
            wasConnected |= state == Client.State.CONNECTED;
            String name =
                    switch (state) {
                        case CONNECTED -> "SyncConnected";
                        case CONNECTING -> "Disconnected";
                        case CLOSED -> "Closed";
                        case EXPIRED -> "Expired";
                        case AUTH_FAILED -> "AuthFailed";
                    };
            if (showState && !first && state != Client.State.CLOSED) {
                print(name, "None", "null", -1);
            }
        }

        private void print(String state, String type, String path, long zxid) {
            out.println();
            out.println("WATCHER::");
            out.println();
            out.println(
                    "WatchedEvent state:"
                            + state
                            + " type:"
                            + type
                            + " path:"
                            + path
                            + " zxid: "
                            + zxid);
        }

        private static String typeName(int number) {
            for (WatchEvent.Type type : WatchEvent.Type.values()) {
                if (type.number() == number) {
                    return switch (type) {
                        case NODE_CREATED -> "NodeCreated";
                        case NODE_DELETED -> "NodeDeleted";
                        case NODE_DATA_CHANGED -> "NodeDataChanged";
                        case NODE_CHILDREN_CHANGED -> "NodeChildrenChanged";
                    };
                }
            }
            return Integer.toString(number);
        }
    }
}
