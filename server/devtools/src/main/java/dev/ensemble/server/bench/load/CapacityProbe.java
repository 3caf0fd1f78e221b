package dev.ensemble.server.bench.load;

import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.testkit.RawConnection;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/// Finds the most that a server holds while it still serves. It adds items in steps, and after each
/// step a client that connected first must complete a write and a read.
public final class CapacityProbe {
    /// Why the filling stopped.
    public enum End {
        /// The server rejected an item, and still serves.
        REJECTS,
        /// A step took too long, but the server still serves.
        SLOWS_DOWN,
        STOPS_SERVING,
        /// The server might hold more, but this process cannot add more.
        CLIENT_LIMIT
    }

    public record Outcome(long held, End end) {}

    private static final String PATH = "/capacity";
    private static final byte[] DATA = new byte[100];

    /// A step may take this multiple of the patience, as long as the other client is served.
    private static final int SLOW_FACTOR = 4;

    private final RawConnection bystander;
    private final Duration patience;

    private CapacityProbe(RawConnection bystander, Duration patience) {
        this.bystander = bystander;
        this.patience = patience;
    }

    /// @param step items to add at a time
    /// @param patience how long the other client waits for its replies
    /// @throws IOException if the server does not serve even one step
    public static Outcome fill(InetSocketAddress server, Filler filler, int step, Duration patience)
            throws IOException, InterruptedException {
        try (var bystander = new RawConnection(server, LoadGenerator.SESSION_TIMEOUT_MILLIS)) {
            var _ = RawSessions.open(bystander, Filler.SESSION_MILLIS);
            RawSessions.call(bystander, LoadGenerator.createRequest(PATH, DATA));
            Outcome outcome = new CapacityProbe(bystander, patience).fill(filler, step);
            if (outcome.held() == 0) {
                throw new IOException(
                        "the server at " + server + " held nothing: " + outcome.end());
            }
            return outcome;
        }
    }

    private Outcome fill(Filler filler, int step) throws InterruptedException {
        long held = 0;
        while (held + step <= filler.maxItems()) {
            long first = held;
            Future<Integer> adding = start(() -> addOrNone(filler, first, step));
            Optional<Integer> accepted = Optional.empty();
            for (int waits = 0; accepted.isEmpty() && waits < SLOW_FACTOR; waits++) {
                accepted = within(patience, adding);
                if (!serves()) {
                    return new Outcome(held, End.STOPS_SERVING);
                }
            }
            if (accepted.isEmpty()) {
                return new Outcome(held, End.SLOWS_DOWN);
            }
            held += accepted.get();
            if (accepted.get() < step) {
                return verified(filler, held, End.REJECTS);
            }
        }
        return verified(filler, held, End.CLIENT_LIMIT);
    }

    private static int addOrNone(Filler filler, long first, int count) {
        try {
            return filler.add(first, count);
        } catch (IOException _) {
            return 0; // The server closed the connection.
        }
    }

    /// A server that makes room by disconnecting clients holds less than it has accepted.
    private Outcome verified(Filler filler, long accepted, End end) throws InterruptedException {
        return within(patience.multipliedBy(SLOW_FACTOR), start(filler::countDropped))
                .map(dropped -> new Outcome(accepted - dropped, end))
                .orElse(new Outcome(accepted, End.SLOWS_DOWN));
    }

    private boolean serves() throws InterruptedException {
        List<Request> requests =
                List.of(new Request.SetData(PATH, DATA, -1), new Request.GetData(PATH, false));
        return within(patience, start(() -> RawSessions.callAll(bystander, requests, Code.OK)))
                .equals(Optional.of(requests.size()));
    }

    /// Starts a call that may block until its socket is closed.
    private static <T> Future<T> start(Callable<T> call) {
        var task = new FutureTask<>(call);
        Thread.ofPlatform().daemon().name("capacity").start(task);
        return task;
    }

    /// Returns empty if the task fails or times out.
    private static <T> Optional<T> within(Duration limit, Future<T> task)
            throws InterruptedException {
        try {
            return Optional.of(task.get(limit.toNanos(), TimeUnit.NANOSECONDS));
        } catch (TimeoutException _) {
            return Optional.empty();
        } catch (ExecutionException e) {
            if (e.getCause() instanceof IOException) {
                return Optional.empty();
            }
            throw new IllegalStateException("the capacity probe failed", e);
        }
    }
}
