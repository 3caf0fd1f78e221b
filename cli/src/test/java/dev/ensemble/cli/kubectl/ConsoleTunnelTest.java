package dev.ensemble.cli.kubectl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.cli.kubectl.ConsoleTunnel.Member;
import dev.ensemble.server.config.Config;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

final class ConsoleTunnelTest {
    private final class FakeCluster implements ConsoleTunnel.Cluster {
        @Override
        public List<Member> runningMembers() {
            return running;
        }

        @Override
        public void permit(Member member, String secretHash) {
            permits.add(secretHash);
        }

        @Override
        public ConsoleTunnel.Forward forward(Member member, int localPort) {
            String forward = localPort + " to " + member.pod();
            forwards.add(forward);
            return new ConsoleTunnel.Forward(4711, () -> forwards.remove(forward));
        }
    }

    private final List<String> permits = new ArrayList<>();
    private final List<String> forwards = new ArrayList<>();
    private final StringWriter printed = new StringWriter();
    private List<Member> running = List.of(new Member("orders-0", "a", 0));
    private Instant now = Instant.EPOCH;
    private final ConsoleTunnel tunnel =
            new ConsoleTunnel(new FakeCluster(), 0, () -> now, new PrintWriter(printed));

    @Test
    void permitIsRenewedAtHalfItsLifetimeAndNeverAfterIt() throws IOException {
        String link = tunnel.open();
        assertTrue(link.startsWith("http://127.0.0.1:4711/console/#"), link);
        String hash = Config.sha256(link.substring(link.indexOf('=') + 1));
        tunnel.maintain();
        assertEquals(List.of(hash), permits);

        now = now.plus(ConsoleTunnel.PERMIT_LIFETIME.dividedBy(2));
        tunnel.maintain();
        assertEquals(List.of(hash, hash), permits);

        now = now.plus(ConsoleTunnel.PERMIT_LIFETIME);
        tunnel.maintain();
        assertNotEquals(hash, permits.getLast());
    }

    @Test
    void tunnelMovesToAnotherMemberAndKeepsItsPort() throws IOException {
        tunnel.open();
        running = List.of();
        tunnel.maintain();
        tunnel.maintain();
        assertEquals(List.of(), forwards);
        assertEquals(
                1, printed.toString().lines().filter(line -> line.endsWith("retrying")).count());

        running = List.of(new Member("orders-1", "b", 0), new Member("orders-0", "a", 1));
        tunnel.maintain();
        assertEquals(List.of("4711 to orders-1"), forwards);
        assertNotEquals(permits.getFirst(), permits.getLast());
        assertTrue(printed.toString().contains("The console of orders-1 is at"), printed::toString);
    }
}
