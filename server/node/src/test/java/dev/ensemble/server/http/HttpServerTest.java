package dev.ensemble.server.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Timeout;

import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;

@Timeout(600)
final class HttpServerTest {
    private static final int TIMEOUT_MILLIS = 60_000;
    private static final String LAST_PATH = "/last";

    private final CompletableFuture<Void> lastAnswer = new CompletableFuture<>();

    private HttpServer.Response answer(HttpServer.Request request) {
        if (!request.path().equals(LAST_PATH)) {
            return HttpServer.Response.text(200, "ok");
        }
        return HttpServer.Response.stream(
                new HttpServer.BodySource() {
                    @Override
                    public void writeTo(OutputStream out) throws IOException {
                        out.write("the end".getBytes(StandardCharsets.UTF_8));
                    }

                    @Override
                    public void ended() {
                        lastAnswer.complete(null);
                    }
                });
    }

    private static void ask(Socket client, String path) throws IOException {
        client.getOutputStream()
                .write(("GET " + path + " HTTP/1.1\r\n\r\n").getBytes(StandardCharsets.UTF_8));
    }

    /// A mirror closes its admin port after replying to the cutover request, and the process keeps
    /// running. A client that kept its connection would never get a response.
    @RepeatedTest(10)
    void noConnectionOutlivesTheServer() throws Exception {
        var server =
                new HttpServer(
                        "http-test",
                        new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                        60_000,
                        request -> CompletableFuture.completedStage(answer(request)));
        try (var idle = new Socket(InetAddress.getLoopbackAddress(), server.port());
                var last = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
            idle.setSoTimeout(TIMEOUT_MILLIS);
            ask(idle, "/");
            assertEquals('H', idle.getInputStream().read());
            ask(last, LAST_PATH);
            lastAnswer.join();
            server.close();
            idle.getInputStream().readAllBytes(); // Returns only when the connection closes.
            String all = new String(last.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            assertTrue(all.endsWith("the end"), all);
        }
    }
}
