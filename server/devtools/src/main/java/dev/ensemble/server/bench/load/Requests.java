package dev.ensemble.server.bench.load;

import dev.ensemble.server.model.Request;
import dev.ensemble.server.shell.client.Client;
import dev.ensemble.server.shell.client.ConnectString;
import dev.ensemble.server.shell.client.Response;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;

/// Sends many requests of one client in a pipeline, to prepare a measurement.
public final class Requests {
    /// Children of each parent that [#fill] creates.
    private static final int CHILDREN = 1000;

    private static final int MULTIS_IN_FLIGHT = 8;
    private static final int DATA_BYTES = 100;

    private Requests() {}

    /// Returns a connected client.
    public static Client connect(String servers) throws IOException {
        return LoadGenerator.connect(ConnectString.parse(servers));
    }

    /// Returns the path of the znode with this number after [#fill].
    public static String path(int number) {
        return "/m" + number / CHILDREN + "/" + number % CHILDREN;
    }

    /// Creates znodes of 100 bytes, each parent with its children in one request.
    public static void fill(Client client, int znodes) throws IOException {
        int parents = Math.ceilDiv(znodes, CHILDREN);
        pipeline(client, parents, MULTIS_IN_FLIGHT, parent -> family(parent, znodes), true);
    }

    private static Request family(int parent, int znodes) {
        byte[] data = new byte[DATA_BYTES];
        List<Request.Write> parts = new ArrayList<>();
        parts.add(LoadGenerator.createRequest("/m" + parent, data));
        for (int i = parent * CHILDREN; i < Math.min(znodes, (parent + 1) * CHILDREN); i++) {
            parts.add(LoadGenerator.createRequest(path(i), data));
        }
        return new Request.Multi(parts);
    }

    /// Sends a request for each number below `count`, and waits for all responses.
    ///
    /// @param mustSucceed whether an error code is an [IOException]
    public static void pipeline(
            Client client,
            int count,
            int inFlight,
            IntFunction<Request> request,
            boolean mustSucceed)
            throws IOException {
        var pending = new ArrayDeque<CompletableFuture<Response>>();
        int sent = 0;
        while (sent < count || !pending.isEmpty()) {
            while (sent < count && pending.size() < inFlight) {
                pending.add(client.send(request.apply(sent++)));
            }
            Response response = client.await(pending.remove());
            if (mustSucceed) {
                LoadGenerator.check(response);
            }
        }
    }
}
