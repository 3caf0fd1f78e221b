package dev.ensemble.server.link;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.ensemble.server.testkit.Await;
import dev.ensemble.server.testkit.FreePorts;
import dev.ensemble.server.transport.Transport;

import io.netty.channel.MultiThreadIoEventLoopGroup;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.io.BufferedReader;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/// The port that closes with its process, and how other members watch it.
@Timeout(600)
final class LifelineTest {
    private static final InetAddress HERE = InetAddress.getLoopbackAddress();
    private static final long NUMBER = 0x1122334455667788L;

    private final MultiThreadIoEventLoopGroup group =
            new MultiThreadIoEventLoopGroup(1, Transport.USED.ioHandler());
    private final CountDownLatch dead = new CountDownLatch(1);

    @AfterEach
    void stop() {
        group.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
    }

    private LifelineWatch watch(int port, long number) {
        return new LifelineWatch(
                group.next(), new InetSocketAddress(HERE, port), number, 1000, dead::countDown);
    }

    static Lifeline.Endpoint open(Lifeline lifeline) {
        Await.until(() -> lifeline.endpoint().port() != 0);
        return lifeline.endpoint();
    }

    /// A separate process that opens a lifeline and waits until it is killed.
    static final class Holder {
        private Holder() {}

        public static void main(String[] args) throws IOException {
            Lifeline.Endpoint place = open(Lifeline.open(List.of(new InetSocketAddress(HERE, 0))));
            System.out.println(place.port() + " " + place.processId());
            System.in.read();
        }
    }

    @Test
    void aKilledProcessIsNoticed() throws Exception {
        assumeTrue(Files.exists(Path.of("/proc/self/task")), "only Linux has lifelines");
        Process process =
                new ProcessBuilder(
                                ProcessHandle.current().info().command().orElseThrow(),
                                "--enable-native-access=ALL-UNNAMED",
                                "-cp",
                                System.getProperty("java.class.path"),
                                Holder.class.getName())
                        .redirectError(ProcessBuilder.Redirect.INHERIT)
                        .start();
        try (BufferedReader out = process.inputReader()) {
            String[] said = out.readLine().split(" ", -1);
            int port = Integer.parseInt(said[0]);
            assertEquals(1, threadsWith(process.pid(), port), "only one thread has the socket");
            LifelineWatch watch = watch(port, Long.parseLong(said[1]));
            Await.until(() -> group.next().submit(watch::isConfirmed).get());
            process.destroyForcibly();
            dead.await();
        } finally {
            process.destroyForcibly();
        }
    }

    /// Returns the number of threads that have the listening socket among their open files.
    private static long threadsWith(long pid, int port) throws IOException {
        String listening = String.format(":%04X", port);
        String inode;
        try (Stream<String> sockets = Files.lines(Path.of("/proc/net/tcp"))) {
            inode =
                    sockets.map(line -> line.strip().split("\\s+", -1))
                            .filter(line -> line[1].endsWith(listening) && line[3].equals("0A"))
                            .map(line -> line[9])
                            .findFirst()
                            .orElseThrow();
        }
        try (Stream<Path> tasks = Files.list(Path.of("/proc/" + pid + "/task"))) {
            return tasks.filter(task -> has(task.resolve("fd"), "socket:[" + inode + "]")).count();
        }
    }

    private static boolean has(Path files, String wanted) {
        try (Stream<Path> all = Files.list(files)) {
            return all.anyMatch(file -> {
                try {
                    return Files.readSymbolicLink(file).toString().equals(wanted);
                } catch (IOException _) {
                    return false; // Closed meanwhile.
                }
            });
        } catch (IOException _) {
            return false; // The thread has exited.
        }
    }

    /// Firewalls may drop an idle connection.
    @Test
    void aLostConnectionDoesNotProveTheEndOfAProcess() throws Exception {
        try (var port = new ServerSocket(0, 50, HERE)) {
            watch(port.getLocalPort(), NUMBER);
            for (int i = 0; i < 3; i++) {
                try (Socket one = port.accept()) {
                    new DataOutputStream(one.getOutputStream()).writeLong(NUMBER);
                }
            }
            try (Socket last = port.accept()) {
                new DataOutputStream(last.getOutputStream()).writeLong(NUMBER);
                assertEquals(1, dead.getCount());
            }
        }
        dead.await(); // Now the connection is refused.
    }

    /// A watch that resets its counter at each answer would reconnect forever.
    @Test
    void theWatchGivesUpIfEveryConnectionIsClosed() throws Exception {
        try (var port = new ServerSocket(0, 50, HERE)) {
            port.setSoTimeout(2000);
            watch(port.getLocalPort(), NUMBER);
            assertThrows(
                    SocketTimeoutException.class,
                    () -> {
                        for (int i = 0; i < 1000; i++) {
                            try (Socket one = port.accept()) {
                                new DataOutputStream(one.getOutputStream()).writeLong(NUMBER);
                            }
                        }
                    });
            assertEquals(1, dead.getCount());
        }
    }

    /// Behind NAT another member may answer.
    @Test
    void anotherProcessIsNotWatched() throws Exception {
        try (var port = new ServerSocket(0, 50, HERE)) {
            watch(port.getLocalPort(), NUMBER);
            try (Socket one = port.accept()) {
                new DataOutputStream(one.getOutputStream()).writeLong(NUMBER + 1);
                assertEquals(-1, one.getInputStream().read());
            }
        }
        group.next().submit(() -> {}).sync();
        assertEquals(1, dead.getCount());
    }

    /// A new process has opened the same port before the watch connects again.
    @Test
    void anotherProcessOnThePortProvesTheEndOfTheFirst() throws Exception {
        try (var port = new ServerSocket(0, 50, HERE)) {
            watch(port.getLocalPort(), NUMBER);
            for (long number : List.of(NUMBER, NUMBER + 1)) {
                try (Socket one = port.accept()) {
                    new DataOutputStream(one.getOutputStream()).writeLong(number);
                }
            }
            dead.await();
        }
    }

    @Test
    void answersOnEveryAddressWhileOneIsMissing() throws Exception {
        assumeTrue(Files.exists(Path.of("/proc/self/task")), "only Linux has lifelines");
        int port = FreePorts.take();
        List<InetSocketAddress> addresses =
                Stream.of(FreePorts.FOREIGN_HOST, "127.0.0.1", "127.0.0.2")
                        .map(host -> new InetSocketAddress(host, port))
                        .toList();
        try (var lifeline = Lifeline.open(addresses)) {
            Lifeline.Endpoint endpoint = open(lifeline);
            for (InetSocketAddress address : addresses.subList(1, 3)) {
                try (var socket = new Socket(address.getAddress(), endpoint.port())) {
                    var in = new DataInputStream(socket.getInputStream());
                    assertEquals(endpoint.processId(), in.readLong());
                }
            }
        }
    }

    @Test
    void aPortThatIsTakenIsReplaced() throws Exception {
        assumeTrue(Files.exists(Path.of("/proc/self/task")), "only Linux has lifelines");
        try (var taken = new ServerSocket(0, 1, HERE);
                var lifeline =
                        Lifeline.open(List.of(new InetSocketAddress(HERE, taken.getLocalPort())))) {
            assertFalse(open(lifeline).port() == taken.getLocalPort());
        }
    }
}
