package dev.ensemble.e2e.client;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;

import org.jspecify.annotations.Nullable;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;

import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/// Runs a proxy in front of the API server, and an operator that uses it. The proxy delays watch
/// events, rejects requests, or kills the operator during writes. Runs until standard input is
/// closed.
///
/// Arguments: PEM file with the API server's CA, token file, working directory, the four numbers of
/// [Faults], and the operator's command. The operator finds the proxy through `KUBECONFIG`. On
/// exit, prints the fault counts as properties.
public final class FaultyApiProxy implements AutoCloseable {
    private static final String SERVER = "https://kubernetes.default.svc";
    private static final Set<String> READS = Set.of("GET", "HEAD");
    private static final int TOO_MANY_REQUESTS = 429;
    private static final int[] REJECTIONS = {
        HttpURLConnection.HTTP_CONFLICT, TOO_MANY_REQUESTS, HttpURLConnection.HTTP_INTERNAL_ERROR
    };
    private static final byte[] NOTHING = {};

    /// Faults to inject.
    ///
    /// @param delaySeconds delay of watch events
    /// @param rejectedPercent percentage of requests that are rejected with 409, 429 or 500, from 0
    ///   to 99
    /// @param writesUntilExit kills the operator during one of this many writes after its start,
    ///   either before the write reaches the API server or before the operator gets the response. 0
    ///   never kills it
    public record Faults(int delaySeconds, int rejectedPercent, int writesUntilExit, long seed) {
        private static Faults of(List<String> numbers) {
            return new Faults(
                    Integer.parseInt(numbers.get(0)),
                    Integer.parseInt(numbers.get(1)),
                    Integer.parseInt(numbers.get(2)),
                    Long.parseLong(numbers.get(3)));
        }

        /// Returns the arguments that `of` parses.
        public List<String> arguments() {
            return List.of(
                    "" + delaySeconds, "" + rejectedPercent, "" + writesUntilExit, "" + seed);
        }
    }

    private final Faults faults;
    private final HttpClient client;
    private final String token;
    private final Path directory;
    private final Path kubeconfig;
    private final List<String> command;
    private final HttpServer server;
    private final Random random;
    private final AtomicInteger rejections = new AtomicInteger();
    private final AtomicInteger events = new AtomicInteger();
    private @Nullable Process operator;
    private boolean closed;
    private int writesLeft;
    private int writes;
    private int endedBeforeWrite;
    private int endedAfterWrite;

    private FaultyApiProxy(Path ca, Path token, Path directory, Faults faults, List<String> command)
            throws IOException, GeneralSecurityException {
        this.faults = faults;
        this.token = Files.readString(token);
        this.directory = directory;
        this.command = command;
        this.random = new Random(faults.seed());
        this.client =
                HttpClient.newBuilder()
                        .version(HttpClient.Version.HTTP_1_1)
                        .sslContext(sslContext(ca))
                        .build();
        this.server =
                HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.setExecutor(Executors.newVirtualThreadPerTaskExecutor());
        server.createContext("/", this::handle);
        this.kubeconfig = directory.resolve("kubeconfig.yaml");
        Files.writeString(
                kubeconfig,
                """
                apiVersion: v1
                kind: Config
                clusters: [{name: rough, cluster: {server: "http://127.0.0.1:%d"}}]
                contexts: [{name: rough, context: {cluster: rough, user: rough}}]
                users: [{name: rough, user: {}}]
                current-context: rough
                """
                        .formatted(server.getAddress().getPort()));
    }

    public static void main(String[] args) throws Exception {
        if (args.length < 8) {
            System.err.println(
                    "usage: FaultyApiProxy CA TOKEN FOLDER LATE REFUSED WRITES SEED COMMAND");
            System.exit(2);
        }
        List<String> all = Arrays.asList(args);
        try (var api =
                new FaultyApiProxy(
                        Path.of(args[0]),
                        Path.of(args[1]),
                        Path.of(args[2]),
                        Faults.of(all.subList(3, 7)),
                        all.subList(7, all.size()))) {
            api.server.start();
            api.startOperator();
            while (System.in.read() >= 0) {
                // The caller keeps the input open while it needs the operator.
            }
        }
        System.exit(0);
    }

    private static SSLContext sslContext(Path ca) throws IOException, GeneralSecurityException {
        KeyStore trusted = KeyStore.getInstance(KeyStore.getDefaultType());
        trusted.load(null, null);
        try (InputStream in = Files.newInputStream(ca)) {
            trusted.setCertificateEntry(
                    "cluster", CertificateFactory.getInstance("X.509").generateCertificate(in));
        }
        TrustManagerFactory managers =
                TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        managers.init(trusted);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, managers.getTrustManagers(), null);
        return context;
    }

    private synchronized void startOperator() throws IOException {
        if (closed) {
            return;
        }
        writesLeft = 1 + random.nextInt(Math.max(1, faults.writesUntilExit()));
        File log = directory.resolve("operator.log").toFile();
        var builder =
                new ProcessBuilder(command)
                        .redirectErrorStream(true)
                        .redirectOutput(ProcessBuilder.Redirect.appendTo(log));
        builder.environment().put("KUBECONFIG", kubeconfig.toString());
        operator = builder.start();
    }

    private void handle(HttpExchange exchange) throws IOException {
        try (exchange) {
            if (exchange.getRequestHeaders().containsKey("Sec-WebSocket-Key")) {
                // The client library falls back to a watch without WebSocket.
                answer(exchange, HttpURLConnection.HTTP_UNAVAILABLE, NOTHING);
                return;
            }
            byte[] body = exchange.getRequestBody().readAllBytes();
            String path = exchange.getRequestURI().getPath();
            boolean aside = path.contains("/leases") || path.contains("/events");
            if (aside) {
                forward(exchange, body);
            } else if (isRejected()) {
                reject(exchange);
            } else if (READS.contains(exchange.getRequestMethod()) || !isLast()) {
                forward(exchange, body);
            } else {
                endOperator(exchange, body);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private synchronized boolean isRejected() {
        return random.nextInt(100) < faults.rejectedPercent();
    }

    /// Returns whether to kill the operator at this write.
    private synchronized boolean isLast() {
        writes++;
        return faults.writesUntilExit() > 0 && --writesLeft == 0;
    }

    private void reject(HttpExchange exchange) throws IOException {
        int code = REJECTIONS[rejections.getAndIncrement() % REJECTIONS.length];
        String status =
                """
                {"kind":"Status","apiVersion":"v1","status":"Failure","message":"refused by a test","code":%d}\
                """
                        .formatted(code);
        exchange.getResponseHeaders().set("Content-Type", "application/json");
        answer(exchange, code, status.getBytes(StandardCharsets.UTF_8));
    }

    private static void answer(HttpExchange exchange, int code, byte[] body) throws IOException {
        exchange.sendResponseHeaders(code, body.length == 0 ? -1 : body.length);
        exchange.getResponseBody().write(body);
    }

    /// Kills the operator during a write and starts the next one. At random, the API server has
    /// received the write or not; the operator never learns which.
    private void endOperator(HttpExchange exchange, byte[] body)
            throws IOException, InterruptedException {
        Process ending;
        boolean arrives;
        synchronized (this) {
            ending = operator;
            arrives = random.nextBoolean();
            if (arrives) {
                endedAfterWrite++;
            } else {
                endedBeforeWrite++;
            }
        }
        if (arrives) {
            client.send(request(exchange, body), HttpResponse.BodyHandlers.discarding());
        }
        if (ending != null) {
            ending.destroyForcibly().waitFor();
        }
        startOperator();
    }

    private HttpRequest request(HttpExchange exchange, byte[] body) {
        URI asked = exchange.getRequestURI();
        var builder =
                HttpRequest.newBuilder(URI.create(SERVER + asked))
                        .method(
                                exchange.getRequestMethod(),
                                body.length == 0
                                        ? HttpRequest.BodyPublishers.noBody()
                                        : HttpRequest.BodyPublishers.ofByteArray(body))
                        .header("Authorization", "Bearer " + token);
        for (String kept : List.of("Accept", "Content-Type", "User-Agent")) {
            String value = exchange.getRequestHeaders().getFirst(kept);
            if (value != null) {
                builder.header(kept, value);
            }
        }
        return builder.build();
    }

    private void forward(HttpExchange exchange, byte[] body)
            throws IOException, InterruptedException {
        HttpResponse<InputStream> response =
                client.send(request(exchange, body), HttpResponse.BodyHandlers.ofInputStream());
        response.headers()
                .firstValue("Content-Type")
                .ifPresent(type -> exchange.getResponseHeaders().set("Content-Type", type));
        try (InputStream in = response.body()) {
            String query = exchange.getRequestURI().getQuery();
            if (query != null && query.contains("watch=true")) {
                exchange.sendResponseHeaders(response.statusCode(), 0);
                forwardWatch(in, exchange.getResponseBody());
            } else {
                answer(exchange, response.statusCode(), in.readAllBytes());
            }
        }
    }

    /// Received bytes with their time from `System.nanoTime`.
    private record WatchBytes(byte[] bytes, long receivedNanos) {}

    /// Forwards the events of a watch with the delay.
    private void forwardWatch(InputStream in, OutputStream out) throws InterruptedException {
        BlockingQueue<WatchBytes> queue = new LinkedBlockingQueue<>();
        Thread reader =
                Thread.startVirtualThread(() -> {
                    byte[] buffer = new byte[1 << 16];
                    try {
                        for (int n = in.read(buffer); n >= 0; n = in.read(buffer)) {
                            queue.add(new WatchBytes(Arrays.copyOf(buffer, n), System.nanoTime()));
                        }
                    } catch (IOException _) {
                        // The API server closes watches periodically.
                    }
                    queue.add(new WatchBytes(NOTHING, System.nanoTime()));
                });
        try {
            for (WatchBytes next = queue.take(); next.bytes().length > 0; next = queue.take()) {
                // This sleep is the delay itself, not a wait for something.
                long due =
                        next.receivedNanos() + Duration.ofSeconds(faults.delaySeconds()).toNanos();
                Thread.sleep(Duration.ofNanos(Math.max(0, due - System.nanoTime())));
                out.write(next.bytes());
                out.flush();
                events.incrementAndGet();
            }
        } catch (IOException _) {
            // The operator has closed the connection.
        } finally {
            reader.interrupt();
        }
    }

    @Override
    public void close() {
        synchronized (this) {
            closed = true;
            if (operator != null) {
                operator.destroyForcibly().onExit().join();
            }
            System.out.println("writes=" + writes);
            System.out.println("endedBeforeAWrite=" + endedBeforeWrite);
            System.out.println("endedBehindAWrite=" + endedAfterWrite);
        }
        System.out.println("refusals=" + rejections);
        System.out.println("piecesOfWatches=" + events);
        server.stop(0);
        client.shutdownNow();
    }
}
