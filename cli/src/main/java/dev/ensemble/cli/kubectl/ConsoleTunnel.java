package dev.ensemble.cli.kubectl;

import dev.ensemble.server.admin.AdminToken;
import dev.ensemble.server.config.Config;
import dev.ensemble.server.tool.ConsoleLink;
import dev.ensemble.server.tool.common.CommandFailure;

import org.jspecify.annotations.Nullable;

import java.io.Closeable;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;

/// Keeps the console of a member in a pod reachable from this machine by forwarding its admin port
/// and renewing the permit. A permit is known to one member process only, so when that process
/// exits, the tunnel moves to another member and prints a new link.
final class ConsoleTunnel implements Closeable {
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(5);

    /// Maximum time by which a permit outlives this command.
    static final Duration PERMIT_LIFETIME = Duration.ofMinutes(10);

    /// One run of a member's process.
    record Member(String pod, String podUid, int restarts) {}

    record Forward(int localPort, Closeable connection) {}

    /// The Kubernetes operations that the tunnel needs. Each may throw a [CommandFailure].
    interface Cluster {
        /// Returns the running members, the preferred one first.
        List<Member> runningMembers();

        /// Issues or renews a permit.
        void permit(Member member, String secretHash);

        /// @param localPort 0 for any free port
        Forward forward(Member member, int localPort);
    }

    private record Connection(Member member, String secret, Forward forward) {}

    private final Cluster cluster;
    private final InstantSource clock;
    private final PrintWriter out;
    private int localPort;
    private volatile @Nullable Connection connection;
    private Instant renewal = Instant.MAX;
    private @Nullable String lastProblem;

    ConsoleTunnel(Cluster cluster, int localPort, InstantSource clock, PrintWriter out) {
        this.cluster = cluster;
        this.localPort = localPort;
        this.clock = clock;
        this.out = out;
    }

    /// Connects to a member, and prints and returns the link.
    String open() {
        List<Member> members = cluster.runningMembers();
        if (members.isEmpty()) {
            throw new CommandFailure("no member is running");
        }
        Member member = members.getFirst();
        String secret = AdminToken.newSecret();
        permit(member, secret);
        Forward forward = cluster.forward(member, localPort);
        connection = new Connection(member, secret, forward);
        localPort = forward.localPort();
        String link = ConsoleLink.of("http://127.0.0.1:" + localPort, secret);
        say("The console of %s is at%n  %s".formatted(member.pod(), link));
        return link;
    }

    int localPort() {
        return localPort;
    }

    /// Returns the secret of the current permit; empty while switching members. Thread-safe.
    String secret() {
        Connection current = connection;
        return current == null ? "" : current.secret();
    }

    /// Maintains the tunnel until the thread is interrupted. Nothing announces that a permit is
    /// about to expire or that a port forward has broken, so this polls.
    void keepOpen() throws IOException, InterruptedException {
        while (true) {
            Thread.sleep(CHECK_INTERVAL);
            maintain();
        }
    }

    /// Renews the permit or moves to another member if that is due. A failure is printed once, and
    /// the next call retries.
    void maintain() throws IOException {
        try {
            if (connection != null && !cluster.runningMembers().contains(connection.member())) {
                say(connection.member().pod() + " has stopped or restarted");
                close();
            }
            if (connection == null) {
                open();
            } else if (!clock.instant().isBefore(renewal)) {
                renew(connection);
            }
            lastProblem = null;
        } catch (CommandFailure e) {
            String problem = String.valueOf(e.getMessage());
            if (!problem.equals(lastProblem)) {
                say(problem + "; retrying");
            }
            lastProblem = problem;
        }
    }

    private void renew(Connection current) throws IOException {
        if (clock.instant().isBefore(renewal.plus(PERMIT_LIFETIME.dividedBy(4)))) {
            permit(current.member(), current.secret());
            return;
        }
        // After a long pause the permit may have expired, and issuing its hash again would make the
        // used link valid again.
        say("The permit could not be renewed in time");
        close();
        open();
    }

    private void permit(Member member, String secret) {
        Instant before = clock.instant();
        cluster.permit(member, Config.sha256(secret));
        renewal = before.plus(PERMIT_LIFETIME.dividedBy(2));
    }

    private void say(String line) {
        out.println(line);
        out.flush();
    }

    @Override
    public void close() throws IOException {
        Connection closing = connection;
        connection = null;
        if (closing != null) {
            closing.forward().connection().close();
        }
    }
}
