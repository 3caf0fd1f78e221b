package dev.ensemble.server.member;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.AclRules;
import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.Session;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnResult;
import dev.ensemble.server.zab.Event;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import java.util.AbstractList;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/// An internal error fails the request that caused it, and nothing else.
final class RequestGuardTest {
    private static final MemberOptions GLOBAL = MemberOptions.DEFAULT;
    private static final MemberOptions UPGRADED =
            new MemberOptions(ContainerReaperOptions.DEFAULT, true, true, false, 0);

    /// Thrown when the next transaction is encoded.
    private @Nullable Throwable failure;

    private final SingleMember alone = member(GLOBAL);

    private SingleMember member(MemberOptions options) {
        Consumer<Txn> onEncode =
                txn -> {
                    @Nullable Throwable now = failure;
                    failure = null;
                    if (now instanceof RuntimeException exception) {
                        throw exception;
                    }
                    if (now instanceof Error error) {
                        throw error;
                    }
                };
        return new SingleMember(AclRules.PERMIT_ALL, options, onEncode).serving();
    }

    static List<Throwable> failures() {
        return List.of(
                new IllegalArgumentException("a value"),
                new NullPointerException("nothing"),
                new StackOverflowError(),
                new AssertionError("not so"));
    }

    private Session connected(long connection) {
        alone.step(new Input.Connect(connection, 0, 4000, new byte[Session.PASSWORD_BYTES]));
        alone.persist();
        var published = assertInstanceOf(Output.Published.class, alone.outputs.getLast());
        return assertInstanceOf(TxnResult.Attached.class, published.applied().result()).session();
    }

    private static Session connectedLocally(SingleMember local) {
        local.step(new Input.Connect(1, 0, 4000, new byte[Session.PASSWORD_BYTES]));
        return assertInstanceOf(Output.LocalSessionAttached.class, local.outputs.getLast())
                .session();
    }

    private static Input.Write write(long number, Session session, Request.Write request) {
        return new Input.Write(
                1, number, session.id(), session.attachZxid(), request, List.of(Id.ANYONE));
    }

    private static Request.Create create(String path, int flags) {
        return new Request.Create(Request.CreateOp.CREATE, path, new byte[0], Acl.OPEN, flags, 0);
    }

    @ParameterizedTest
    @MethodSource("failures")
    @DisplayName(
            "a write that causes an internal error is answered SYSTEMERROR in its order, and"
                    + " changes nothing")
    void costsOneAnswer(Throwable thrown) {
        Session session = connected(1);
        alone.outputs.clear();
        alone.step(write(1, session, create("/before", 0)));
        failure = thrown;
        alone.step(write(2, session, create("/broken", 0)));
        alone.step(write(3, session, create("/behind", 0)));
        alone.persist();

        List<Output.Published> answers = alone.outputs(Output.Published.class);
        assertEquals(List.of(1L, 2L, 3L), answers.stream().map(Output.Published::number).toList());
        assertEquals(new TxnResult.Failed(Code.SYSTEM_ERROR), answers.get(1).applied().result());
        assertNull(alone.member.tree().stat("/broken"));
        assertNotNull(alone.member.tree().stat("/before"));
        assertNotNull(alone.member.tree().stat("/behind"));
        assertEquals(
                List.of(new Output.RequestError("Create", thrown)),
                alone.outputs(Output.RequestError.class));
    }

    @Test
    @DisplayName("a write that could not be sent to the leader or read there gets SYSTEMERROR")
    void rejectsWhatWasLostOnTheWay() {
        Session session = connected(1);
        alone.outputs.clear();
        var cause = new IllegalArgumentException("an unknown kind of write");
        alone.step(new Input.RequestError("Forward", cause));
        alone.step(write(1, session, Request.MalformedWrite.INTERNAL_ERROR));
        alone.persist();
        assertEquals(
                new TxnResult.Failed(Code.SYSTEM_ERROR),
                alone.outputs(Output.Published.class).getFirst().applied().result());
        assertEquals(
                List.of(new Output.RequestError("Forward", cause)),
                alone.outputs(Output.RequestError.class));
    }

    @Test
    @DisplayName("a connect that causes an internal error is refused, and the next one succeeds")
    void rejectsTheConnect() {
        failure = new IllegalStateException("no session");
        alone.step(new Input.Connect(1, 0, 4000, new byte[Session.PASSWORD_BYTES]));
        alone.persist();
        assertEquals(
                List.of(new Output.ConnectRejected(1)),
                alone.outputs(Output.ConnectRejected.class));
        assertNotNull(connected(2));
    }

    @Test
    @DisplayName("a write that fails before it reaches the leader is answered SYSTEMERROR")
    void failsAtItsMember() {
        SingleMember local = member(UPGRADED);
        Session session = connectedLocally(local);
        local.outputs.clear();
        List<Request.Write> broken =
                new AbstractList<>() {
                    @Override
                    public Request.Write get(int index) {
                        throw new IllegalStateException("a part that cannot be read");
                    }

                    @Override
                    public int size() {
                        return 1;
                    }
                };
        local.step(write(1, session, new Request.Multi(broken)));
        assertEquals(
                List.of(new Output.SystemError(1, 1)), local.outputs(Output.SystemError.class));
        assertEquals(2, local.outputs.size());
        assertEquals(0, local.member.pendingRequestCount());
    }

    @Test
    @DisplayName(
            "a local session whose upgrade fails stays local, and the next ephemeral upgrades it")
    void upgradesAgain() {
        SingleMember local = member(UPGRADED);
        Session session = connectedLocally(local);
        failure = new IllegalStateException("no session");
        local.step(write(1, session, create("/first", 1)));
        local.persist();
        assertNull(local.member.tree().stat("/first"));
        local.step(write(2, session, create("/second", 1)));
        local.persist();
        assertNotNull(local.member.tree().stat("/second"));
    }

    @Test
    @DisplayName("a local session cannot write after a close that follows a failed upgrade")
    void endsAfterAFailedUpgrade() {
        SingleMember local = member(UPGRADED);
        Session session = connectedLocally(local);
        failure = new IllegalStateException("no session");
        local.step(write(1, session, create("/first", 1)));
        local.step(write(2, session, new Request.CloseSession()));
        local.persist();
        local.step(write(3, session, create("/late", 0)));
        assertEquals(new Output.Close(1, "its session is closed"), local.outputs.getLast());
        local.persist();
        assertNull(local.member.tree().stat("/late"));
    }

    @Test
    @DisplayName(
            "a session that cannot be closed for an internal error expires after another time-out")
    void endsTheSessionLater() {
        Session session = connected(1);
        alone.step(write(1, session, create("/lock", 1)));
        alone.persist();
        failure = new IllegalStateException("no end");
        alone.nowNanos += 5000 * SingleMember.MILLI;
        alone.tick(); // the first tick after a pause expires no session
        for (int i = 0; i < 50 && failure != null; i++) {
            alone.nowNanos += 100 * SingleMember.MILLI;
            alone.tick();
        }
        alone.persist();
        assertNotNull(alone.member.tree().stat("/lock"));
        for (int i = 0; i < 50; i++) {
            alone.nowNanos += 100 * SingleMember.MILLI;
            alone.tick();
        }
        alone.persist();
        assertNull(alone.member.tree().stat("/lock"));
        assertNull(alone.member.tree().session(session.id()));
    }

    @Test
    @DisplayName("an error of the JVM itself stops the member")
    void endsWithTheJvm() {
        Session session = connected(1);
        failure = new InternalError("the JVM is broken");
        assertThrows(
                InternalError.class, () -> alone.step(write(1, session, create("/broken", 0))));
    }

    @Test
    void runningOutOfMemoryStopsTheMember() {
        Session session = connected(1);
        failure = new OutOfMemoryError("the heap is full");
        assertThrows(
                OutOfMemoryError.class, () -> alone.step(write(1, session, create("/full", 0))));
    }

    @Test
    @DisplayName("an error while a decision is recorded stops the member")
    void endsWithHalfARecord() {
        var guard =
                new RequestGuard(
                        new MemberState(
                                alone.member.peer(), alone.member.tree(), MemoryLimits.NONE, 0));
        assertThrows(
                RequestGuard.PartialRecordException.class,
                () ->
                        guard.decide(
                                "Create",
                                () -> {
                                    boolean _ =
                                            guard.record(() -> {
                                                throw new IllegalStateException("half");
                                            });
                                },
                                () -> {}));
    }

    @Test
    @DisplayName("a membership change that causes an internal error is refused")
    void rejectsTheChange() {
        failure = new IllegalStateException("no change");
        List<Integer> leaving = new ArrayList<>();
        leaving.add(null); // causes a NullPointerException
        alone.step(new Input.ChangeMembers(1, List.of(), leaving, -1));
        Output.AdminAnswered answered = alone.outputs(Output.AdminAnswered.class).getFirst();
        assertInstanceOf(AdminAnswer.Rejected.class, answered.answer());
        assertFalse(alone.outputs(Output.RequestError.class).isEmpty());
        alone.step(new Input.PeerEvent(new Event.Tick()));
        assertTrue(alone.member.isServing());
    }
}
