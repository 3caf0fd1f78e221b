package dev.ensemble.cli.local;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;

import dev.ensemble.operator.resources.ZooCfg;
import dev.ensemble.server.tool.common.CommandFailure;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.net.URI;
import java.nio.file.AtomicMoveNotSupportedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;

/// Directory of a local ensemble. It holds the identity (`ensemble.json`), the processes
/// (`running.json`), and one subdirectory per member with configuration, data and log.
record LocalDir(Path directory) {
    private static final ObjectMapper JSON =
            new ObjectMapper().enable(SerializationFeature.INDENT_OUTPUT);

    /// Identity of the ensemble. It never changes after the first start.
    record Identity(String name, String ensembleId, int members, int firstMyid, int portBase) {
        Ports ports() {
            return new Ports(portBase);
        }

        int myid(int ordinal) {
            return firstMyid + ordinal;
        }

        List<Integer> ordinals() {
            return IntStream.range(0, members).boxed().toList();
        }

        String connect() {
            return String.join(
                    ",", ordinals().stream().map(i -> "127.0.0.1:" + ports().client(i)).toList());
        }

        /// Returns the root URI of each member's admin server, by myid.
        Map<Integer, URI> admins() {
            Map<Integer, URI> roots = new TreeMap<>();
            for (int i : ordinals()) {
                roots.put(myid(i), URI.create("http://127.0.0.1:" + ports().admin(i)));
            }
            return roots;
        }
    }

    /// A process id with the process's start time, since the OS may reuse the id.
    ///
    /// @param startedMillis start time in milliseconds since 1970
    record ProcessId(long pid, long startedMillis) {
        private static final Duration CLOCK_STEP = Duration.ofSeconds(3);

        static ProcessId of(ProcessHandle process) {
            return new ProcessId(
                    process.pid(),
                    process.info().startInstant().map(Instant::toEpochMilli).orElse(0L));
        }

        Optional<ProcessHandle> ifRunning() {
            return ProcessHandle.of(pid)
                    .filter(ProcessHandle::isAlive)
                    .filter(process ->
                            Math.abs(of(process).startedMillis() - startedMillis)
                                    < CLOCK_STEP.toMillis());
        }
    }

    /// Processes of the ensemble.
    ///
    /// @param supervisor the `ensemble up` that started the members and restarts them
    /// @param members processes of the members by myid
    record Running(ProcessId supervisor, Map<Integer, ProcessId> members) {}

    /// Returns the identity of the ensemble; null if the directory has none yet.
    @Nullable Identity identity() {
        return read(directory.resolve("ensemble.json"), Identity.class);
    }

    void identity(Identity identity) {
        write(directory.resolve("ensemble.json"), identity);
    }

    @Nullable Running running() {
        return read(directory.resolve("running.json"), Running.class);
    }

    void running(Running running) {
        write(directory.resolve("running.json"), running);
    }

    void deleteRunning() {
        try {
            Files.deleteIfExists(directory.resolve("running.json"));
        } catch (IOException e) {
            throw new CommandFailure("cannot delete running.json", e);
        }
    }

    Path member(int myid) {
        return directory.resolve("member-" + myid);
    }

    Path configFile(int myid) {
        return member(myid).resolve("zoo.cfg");
    }

    Path logFile(int myid) {
        return member(myid).resolve("log");
    }

    /// Writes a member's `zoo.cfg`. Called at each start, so that changed settings take effect.
    void writeConfig(Identity identity, int ordinal, Map<String, String> settings) {
        int myid = identity.myid(ordinal);
        Ports ports = identity.ports();
        List<ZooCfg.Server> voters =
                identity.ordinals().stream()
                        .map(i ->
                                new ZooCfg.Server(
                                        identity.myid(i),
                                        true,
                                        "127.0.0.1",
                                        ports.peer(i),
                                        ports.election(i),
                                        "127.0.0.1:" + ports.client(i)))
                        .toList();
        Path member = member(myid).toAbsolutePath();
        // Whoever starts this ensemble owns its files anyway.
        var withWrites = new TreeMap<>(settings);
        withWrites.putIfAbsent("admin.tokenMayWrite", "true");
        ZooCfg file =
                ZooCfg.of(
                        new ZooCfg.HostSettings(
                                member.resolve("data").toString(),
                                "127.0.0.1",
                                ports.admin(ordinal),
                                ports.metrics(ordinal),
                                member.resolve("token").toString(),
                                null),
                        withWrites,
                        voters,
                        ZooCfg.Bootstrap.UNANIMOUS,
                        identity.ensembleId());
        try {
            Files.createDirectories(member.resolve("data"));
            Files.writeString(configFile(myid), file.text());
        } catch (IOException e) {
            throw new CommandFailure("cannot write " + configFile(myid), e);
        }
    }

    private static <T> @Nullable T read(Path file, Class<T> type) {
        if (!Files.exists(file)) {
            return null;
        }
        try {
            return JSON.readValue(file.toFile(), type);
        } catch (IOException e) {
            throw new CommandFailure("cannot read " + file, e);
        }
    }

    /// Replaces a file atomically: after a crash it has either the old or the new content.
    private static void write(Path file, Object value) {
        try {
            Files.createDirectories(file.toAbsolutePath().getParent());
            Path next = file.resolveSibling(file.getFileName() + ".new");
            JSON.writeValue(next.toFile(), value);
            try {
                Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
            } catch (AtomicMoveNotSupportedException e) {
                Files.move(next, file, StandardCopyOption.REPLACE_EXISTING);
            }
        } catch (IOException e) {
            throw new CommandFailure("cannot write " + file, e);
        }
    }
}
