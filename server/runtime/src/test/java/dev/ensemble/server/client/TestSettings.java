package dev.ensemble.server.client;

import java.util.Set;
import java.util.function.Consumer;

/// Default client settings for tests, so that a test specifies only what differs.
public final class TestSettings {
    static final ClientSettings ONE_THREAD =
            of(s -> {
                s.threads = 1;
                s.tickMillis = 40;
            });

    int threads = 2;
    int tickMillis = 2000;
    int minTimeoutMillis = 4000;
    int maxTimeoutMillis = 40_000;
    int maxPerAddress = 60;
    int maxFrameBytes = 0xfffff;
    int handshakeMillis = 10_000;
    int maxOutstanding = 1000;
    public Set<String> words = Set.of("*");
    ClientLimits limits = ClientLimits.DEFAULT;
    boolean linearizableReads;

    public static ClientSettings of(Consumer<TestSettings> change) {
        var settings = new TestSettings();
        change.accept(settings);
        return settings.build();
    }

    private ClientSettings build() {
        return new ClientSettings(
                threads,
                tickMillis,
                minTimeoutMillis,
                maxTimeoutMillis,
                new PortLimits(
                        -1, maxPerAddress, 0, maxFrameBytes, handshakeMillis, maxOutstanding),
                words,
                limits,
                null,
                linearizableReads,
                true);
    }
}
