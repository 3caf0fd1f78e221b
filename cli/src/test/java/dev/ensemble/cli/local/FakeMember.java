package dev.ensemble.cli.local;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpServer;

import java.io.IOException;
import java.io.Reader;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Properties;

/// A fake member that only serves status requests.
///
/// With the setting `fake.exit` it exits immediately with that code; with `fake.exit.once` it does
/// so only on its first start.
final class FakeMember {
    private FakeMember() {}

    public static void main(String[] args) throws IOException {
        Properties file = new Properties();
        try (Reader reader = Files.newBufferedReader(Path.of(args[0]))) {
            file.load(reader);
        }
        String exit = file.getProperty("fake.exit");
        if (exit != null) {
            System.out.println("tickTime: 'x' is invalid");
            System.exit(Integer.parseInt(exit));
        }
        String once = file.getProperty("fake.exit.once");
        Path ended = Path.of(args[0] + ".ended");
        if (once != null && Files.notExists(ended)) {
            Files.createFile(ended);
            System.exit(Integer.parseInt(once));
        }
        int port = Integer.parseInt(file.getProperty("admin.serverPort"));
        HttpServer server =
                HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 0);
        byte[] status =
                ("{\"myid\": %s, \"role\": \"%s\", \"serving\": true, \"safeToStop\": {\"value\":"
                                + " true, \"reasons\": []}}")
                        .formatted(args[1], args[1].equals("1") ? "leader" : "follower")
                        .getBytes(UTF_8);
        server.createContext(
                "/v1/status",
                exchange -> {
                    exchange.sendResponseHeaders(200, status.length);
                    try (var out = exchange.getResponseBody()) {
                        out.write(status);
                    }
                });
        server.start();
    }
}
