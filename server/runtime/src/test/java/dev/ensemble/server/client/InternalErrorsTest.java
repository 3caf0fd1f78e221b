package dev.ensemble.server.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.testkit.Await;

import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

import java.io.IOException;

/// After an internal error on an I/O thread, no connection stays open that lacks a reply or an
/// event.
final class InternalErrorsTest {
    private static final Request WATCH = new Request.GetData("/", true);
    private static final Request SET = new Request.SetData("/", new byte[1], -1);
    private static final Request PING = new Request.Ping();

    /// All clients on one I/O thread.

    @Test
    void aFailedEventClosesOnlyItsConnection() throws IOException {
        try (var served = new TestClientServer(TestSettings.ONE_THREAD);
                RawClient unlucky = served.connected();
                RawClient watcher = served.connected();
                RawClient writer = served.connected()) {
            unlucky.ask(1, WATCH);
            watcher.ask(1, WATCH);
            served.member.holdInputs();
            writer.send(1, SET);
            served.member.awaitHeld(1);
            served.allocator.fail(1);
            served.member.releaseInputs();
            assertTrue(unlucky.isClosedByServer());
            assertEquals("/", watcher.event().path());
            assertEquals(0, writer.header().err());
        }
    }

    @Test
    void aFailedReplyClosesOnlyItsConnection() throws IOException {
        try (var served = new TestClientServer(TestSettings.ONE_THREAD);
                RawClient unlucky = served.connected();
                RawClient writer = served.connected()) {
            served.member.holdInputs();
            unlucky.send(1, SET);
            served.member.awaitHeld(1);
            writer.send(1, SET);
            served.member.awaitHeld(2);
            served.allocator.fail(1);
            served.member.releaseInputs();
            assertTrue(unlucky.isClosedByServer());
            assertEquals(0, writer.header().err());
        }
    }

    @Test
    @DisplayName("an error while a request is refused closes only the connection of that request")
    void aFailedRejectionClosesOnlyItsConnection() throws IOException {
        try (var served = new TestClientServer(TestSettings.ONE_THREAD);
                RawClient unlucky = served.connected();
                RawClient writer = served.connected()) {
            served.member.holdInputs();
            unlucky.send(1, SET);
            served.member.awaitHeld(1);
            writer.send(1, SET);
            served.member.awaitHeld(2);
            served.allocator.fail(1);
            served.member.failHeldWrites();
            assertTrue(unlucky.isClosedByServer());
            assertEquals(Code.SYSTEM_ERROR.number(), writer.header().err());
        }
    }

    @Test
    void requestsThatAreLostInsideCloseTheirConnections() throws IOException {
        try (var served = new TestClientServer(TestSettings.ONE_THREAD);
                RawClient writer = served.client()) {
            // Long enough that the session does not expire during the test.
            writer.connect(0, new byte[16], 40_000);
            served.member.failNextWrite();
            writer.send(1, SET);
            assertTrue(writer.isClosedByServer());
            try (RawClient next = served.client()) {
                long session = next.connect().session();
                served.member.forgetTouches();
                next.ask(1, PING);
                Await.until(() -> served.member.isTouched(session));
            }
        }
    }
}
