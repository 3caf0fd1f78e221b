package dev.ensemble.server.member;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.AclRules;
import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.Session;
import dev.ensemble.server.model.TxnResult;
import dev.ensemble.server.zab.DiskOp;
import dev.ensemble.server.zab.Effect;
import dev.ensemble.server.zab.Event;

import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.ArrayList;
import java.util.List;

/// The only member of its ensemble, and how it handles the requests of its clients.
final class MemberTest {
    private final List<Output> outputs = new ArrayList<>();
    private final Member member =
            new SingleMember(
                            AclRules.PERMIT_ALL,
                            new MemberOptions(
                                    ContainerReaperOptions.DEFAULT,
                                    true,
                                    true,
                                    false,
                                    0,
                                    2,
                                    1,
                                    MemoryLimits.NONE),
                            _ -> {})
                    .member;
    private long asked;
    private long persisted;

    private void step(Input input) {
        member.step(
                input,
                0,
                0,
                output -> {
                    outputs.add(output);
                    if (output instanceof Output.PeerEffect(Effect.Disk(long ticket, DiskOp _))) {
                        asked = ticket;
                    }
                });
    }

    /// Completes all disk operations, and those that follow from them.
    private void persist() {
        while (persisted < asked) {
            persisted = asked;
            step(new Input.PeerEvent(new Event.Persisted(persisted)));
        }
    }

    private Session connected() {
        for (int i = 0; i < 5; i++) {
            step(new Input.PeerEvent(new Event.Tick()));
            persist();
        }
        assertTrue(member.isServing());
        step(new Input.Connect(1, 0, 4000, new byte[Session.PASSWORD_BYTES]));
        return assertInstanceOf(Output.LocalSessionAttached.class, outputs.getLast()).session();
    }

    private void write(long number, Session session, Request.Write request) {
        step(
                new Input.Write(
                        1,
                        number,
                        session.id(),
                        session.attachZxid(),
                        request,
                        List.of(Id.ANYONE)));
    }

    private static Request.Create create(String path, int flags) {
        return new Request.Create(Request.CreateOp.CREATE, path, new byte[0], Acl.OPEN, flags, 0);
    }

    private List<TxnResult> results() {
        return outputs.stream()
                .filter(Output.Published.class::isInstance)
                .map(output -> ((Output.Published) output).applied().result())
                .toList();
    }

    @Test
    @DisplayName("local sessions are counted until they end or become global")
    void countsLocalSessions() {
        Session session = connected();
        step(new Input.Connect(2, 0, 4000, new byte[Session.PASSWORD_BYTES]));
        assertEquals(2, member.localSessionCount());
        write(1, session, create("/lock", 1)); // makes the session global
        persist();
        assertEquals(1, member.localSessionCount());
    }

    /// Fails if the leader forgets which upgraded sessions it has closed: it then takes the session
    /// for a local one and accepts its writes.
    @Test
    @DisplayName("C18: an upgraded session cannot write after its end")
    void nothingBehindTheEnd() {
        Session session = connected();
        write(1, session, create("/lock", 1));
        persist();
        assertEquals(List.of("lock"), children());
        outputs.clear();
        write(2, session, new Request.CloseSession());
        write(3, session, create("/late", 0));
        write(4, session, create("/later", 1));
        persist();
        assertEquals(
                List.of(
                        new TxnResult.SessionClosed(session.id()),
                        new TxnResult.Failed(Code.SESSION_EXPIRED),
                        new TxnResult.Failed(Code.SESSION_EXPIRED)),
                results());
        assertEquals(List.of(), children());
    }

    /// Fails without `isOfEndedLocalSession`.
    @Test
    @DisplayName("C18: a local session cannot write after its end")
    void nothingBehindALocalEnd() {
        Session session = connected();
        write(1, session, new Request.CloseSession());
        outputs.clear();
        write(2, session, create("/late", 0));
        persist();
        assertEquals(List.of(new Output.Close(1, "its session is closed")), outputs);
        assertEquals(List.of(), children());
    }

    /// A deposed leader may not know of a new session. Fails if the rejection does not wait for a
    /// quorum check.
    @Test
    @DisplayName("C26: a connect is refused only once it is certain that the session has ended")
    void rejectsWhatHasEndedForCertain() {
        Session session = connected();
        write(1, session, create("/lock", 1));
        persist();
        write(2, session, new Request.CloseSession());
        outputs.clear();
        step(new Input.Connect(2, session.id(), 4000, session.password()));
        assertFalse(outputs.contains(new Output.ConnectRejected(2)));
        persist();
        assertTrue(outputs.contains(new Output.ConnectRejected(2)));
    }

    @Test
    @DisplayName(
            "a session with many ephemerals closes in steps, and cannot write once that has begun")
    void endsInSteps() {
        Session session = connected();
        for (String path : List.of("/lock", "/a", "/b", "/c", "/d")) {
            write(1, session, create(path, 1));
        }
        persist();
        outputs.clear();
        write(6, session, new Request.CloseSession());
        write(7, session, create("/late", 0));
        step(new Input.Connect(2, session.id(), 4000, session.password()));
        assertFalse(outputs.contains(new Output.ConnectRejected(2)));
        persist();
        List<Output.Published> published =
                outputs.stream()
                        .filter(Output.Published.class::isInstance)
                        .map(Output.Published.class::cast)
                        .toList();
        assertEquals(new TxnResult.Failed(Code.SESSION_MOVED), published.get(1).applied().result());
        Output.Published last = published.getLast();
        assertEquals(new TxnResult.SessionClosed(session.id()), last.applied().result());
        assertEquals(6, last.number(), "the answer to the client");
        assertEquals(outputs.indexOf(last) + 1, outputs.indexOf(new Output.ConnectRejected(2)));
        assertEquals(0, member.tree().ephemeralCount());
        assertEquals(List.of(), children());
    }

    @ParameterizedTest(name = "{0} bytes")
    @ValueSource(ints = {0, 1, 15, 17, 1000})
    @DisplayName(
            "a connect with a password of the wrong length is refused, and the session lives on")
    void rejectsPasswordsOfEveryLength(int length) {
        Session local = connected();
        step(new Input.Connect(2, local.id(), 4000, new byte[length]));
        assertTrue(outputs.contains(new Output.ConnectRejected(2)), "local session");

        write(1, local, create("/lock", 1)); // makes the session global
        persist();
        step(new Input.Connect(3, local.id(), 4000, new byte[length]));
        persist();
        assertTrue(outputs.contains(new Output.ConnectRejected(3)), "global session");
        assertEquals(List.of("lock"), children());
    }

    private List<String> children() {
        return List.of("lock", "late", "later").stream()
                .filter(name -> member.tree().stat("/" + name) != null)
                .toList();
    }
}
