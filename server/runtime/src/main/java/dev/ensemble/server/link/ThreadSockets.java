package dev.ensemble.server.link;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/// Sockets that belong to one thread instead of its process. They are created with Linux system
/// calls, since Java's own sockets use file descriptors that all threads share.
///
/// Used by one thread. After [#unshareFiles] that thread must not log or load a class: both would
/// use file descriptors that it no longer has.
final class ThreadSockets {
    // Linux constants, which are the same on every architecture that this JDK supports.
    private static final int NO_FILE = -2;
    private static final int CLOSE_RANGE_UNSHARE = 2;
    private static final int INET = 2;
    private static final int INET6 = 10;
    private static final int STREAM = 1;
    private static final int SOCKET = 1;
    private static final int REUSE_ADDRESS = 2;
    private static final int IP = 0;
    private static final int FREE_BIND = 15;
    private static final short READABLE = 1;
    private static final long POLL_ENTRY_BYTES = 8;
    private static final int POLL_EVENTS_AT = 4;
    private static final int POLL_RESULT_AT = 6;
    private static final int NO_SIGNAL = 0x4000;
    private static final int ADDRESS_BYTES = 28;
    private static final int PORT_AT = 2;
    private static final int IPV4_AT = 4;
    private static final int IPV6_AT = 8;
    private static final int IPV6_BYTES = 16;

    private static final int BACKLOG = 128;
    private static final int LAST_STANDARD_FILE = 2;

    private static final ValueLayout.OfInt INT = ValueLayout.JAVA_INT;
    private static final ValueLayout.OfLong LONG = ValueLayout.JAVA_LONG;
    private static final ValueLayout POINTER = ValueLayout.ADDRESS;

    private final Linker linker = Linker.nativeLinker();
    private final MethodHandle closeRange = function("close_range", INT, INT, INT, INT);
    private final MethodHandle socket = function("socket", INT, INT, INT, INT);
    private final MethodHandle setOption = function("setsockopt", INT, INT, INT, INT, POINTER, INT);
    private final MethodHandle bind = function("bind", INT, INT, POINTER, INT);
    private final MethodHandle listen = function("listen", INT, INT, INT);
    private final MethodHandle socketName = function("getsockname", INT, INT, POINTER, POINTER);
    private final MethodHandle poll = function("poll", INT, POINTER, LONG, INT);
    private final MethodHandle accept = function("accept", INT, INT, POINTER, POINTER);
    private final MethodHandle send = function("send", LONG, INT, POINTER, LONG, INT);
    private final MethodHandle close = function("close", INT, INT);

    /// Buffer for addresses and numbers, reused by all calls.
    private final MemorySegment memory = Arena.global().allocate(ADDRESS_BYTES, Long.BYTES);

    private final MemorySegment length = Arena.global().allocate(INT);
    private final MemorySegment pollEntries;

    /// @param maxSockets maximum number of sockets passed to [#awaitConnection]
    ThreadSockets(int maxSockets) {
        pollEntries = Arena.global().allocate(maxSockets * POLL_ENTRY_BYTES, Long.BYTES);
    }

    // The signatures are those of the Linux manual pages.
    @SuppressWarnings("restricted")
    private MethodHandle function(String called, MemoryLayout result, MemoryLayout... arguments) {
        MemorySegment address =
                linker.defaultLookup()
                        .find(called)
                        .orElseThrow(() ->
                                new UnsupportedOperationException(
                                        "this system has no function " + called));
        return linker.downcallHandle(address, FunctionDescriptor.of(result, arguments));
    }

    /// Returns the result of a system call; negative if it failed.
    private static long call(MethodHandle function, Object... arguments) {
        try {
            return ((Number) function.invokeWithArguments(arguments)).longValue();
        } catch (RuntimeException | Error e) {
            throw e;
        } catch (Throwable e) {
            throw new IllegalStateException(e);
        }
    }

    /// Gives this thread its own file descriptor table. Of the shared files it keeps only those
    /// from which classes are loaded, because the JVM crashes without them.
    ///
    /// @throws UnsupportedOperationException if this system does not allow it
    void unshareFiles() throws IOException {
        Path open = Path.of("/proc/thread-self/fd");
        if (!Files.isDirectory(open)
                || call(closeRange, NO_FILE, NO_FILE, CLOSE_RANGE_UNSHARE) != 0) {
            throw new UnsupportedOperationException(
                    "this system does not let a thread have its own open files");
        }
        List<Path> copies;
        try (Stream<Path> all = Files.list(open)) {
            copies = all.toList();
        }
        for (Path copy : copies) {
            int file = Integer.parseInt(copy.getFileName().toString());
            if (file > LAST_STANDARD_FILE && !holdsClasses(copy)) {
                close(file);
            }
        }
    }

    private static boolean holdsClasses(Path file) {
        try {
            Path target = Files.readSymbolicLink(file);
            return target.endsWith("modules") || target.toString().endsWith(".jar");
        } catch (IOException _) {
            return true; // The descriptor of the directory listing, closed by now.
        }
    }

    /// Returns a listening socket; negative if the address cannot be bound. An address that this
    /// host does not have is bound too, and works as soon as it appears.
    int listen(InetAddress address, int port) {
        if (address.isAnyLocalAddress()) {
            int both = listen(INET6, new byte[IPV6_BYTES], port);
            return both >= 0 ? both : listen(INET, new byte[Integer.BYTES], port);
        }
        byte[] bytes = address.getAddress();
        return listen(bytes.length == IPV6_BYTES ? INET6 : INET, bytes, port);
    }

    private int listen(int family, byte[] address, int port) {
        int made = (int) call(socket, family, STREAM, 0);
        length.set(INT, 0, 1);
        call(setOption, made, SOCKET, REUSE_ADDRESS, length, Integer.BYTES);
        call(setOption, made, IP, FREE_BIND, length, Integer.BYTES);
        memory.fill((byte) 0);
        memory.set(ValueLayout.JAVA_SHORT, 0, (short) family);
        ByteBuffer rest = memory.asByteBuffer(); // Big-endian, as in network addresses.
        rest.putShort(PORT_AT, (short) port);
        rest.put(family == INET6 ? IPV6_AT : IPV4_AT, address);
        if (call(bind, made, memory, ADDRESS_BYTES) == 0 && call(listen, made, BACKLOG) == 0) {
            return made;
        }
        close(made);
        return -1;
    }

    int port(int listening) {
        length.set(INT, 0, ADDRESS_BYTES);
        call(socketName, listening, memory, length);
        return Short.toUnsignedInt(memory.asByteBuffer().getShort(PORT_AT));
    }

    /// Returns a socket on which a connection waits; negative after the timeout or a signal.
    ///
    /// @param listening negative entries are ignored
    /// @param timeoutMillis negative for none
    int awaitConnection(int[] listening, int timeoutMillis) {
        pollEntries.fill((byte) 0);
        for (int i = 0; i < listening.length; i++) {
            pollEntries.set(INT, i * POLL_ENTRY_BYTES, listening[i]);
            pollEntries.set(
                    ValueLayout.JAVA_SHORT, i * POLL_ENTRY_BYTES + POLL_EVENTS_AT, READABLE);
        }
        call(poll, pollEntries, (long) listening.length, timeoutMillis);
        for (int i = 0; i < listening.length; i++) {
            if (pollEntries.get(ValueLayout.JAVA_SHORT, i * POLL_ENTRY_BYTES + POLL_RESULT_AT)
                    != 0) {
                return listening[i];
            }
        }
        return -1;
    }

    /// Returns the next connection; negative if it is already closed.
    int accept(int listening) {
        return (int) call(accept, listening, MemorySegment.NULL, MemorySegment.NULL);
    }

    void send(int connection, long number) {
        memory.asByteBuffer().putLong(0, number);
        call(send, connection, memory, (long) Long.BYTES, NO_SIGNAL);
    }

    void close(int file) {
        call(close, file);
    }
}
