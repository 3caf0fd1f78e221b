package dev.ensemble.server.mirror;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.client.MemberInbox;
import dev.ensemble.server.member.Input;
import dev.ensemble.server.member.Output;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.Session;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.model.TxnResult;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.tree.AppliedTxn;
import dev.ensemble.server.tree.StateChange;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.zookeeper.files.ZooKeeperSessions;
import dev.ensemble.server.zookeeper.quorum.MirroredTxn;
import dev.ensemble.server.zookeeper.quorum.ObserverRequest;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/// Requests of a mirror's clients while leaders change and links break, and at the cutover.
final class MirrorRequestsTest {
    private static final int MYID = 3;
    private static final long SESSION = 0x1234;
    private static final long CONNECTION = 7;

    private final List<Output> outputs = new ArrayList<>();
    private final MirrorRequests requests = new MirrorRequests(MYID, Tree.initial());
    private Tree tree = Tree.initial();

    /// Records what it receives.
    private static final class Leader implements ForwardedRequests.Leader {
        private final LinkedBlockingQueue<ObserverRequest> received = new LinkedBlockingQueue<>();

        @Override
        public boolean isBefore35() {
            return false;
        }

        @Override
        public void send(List<ObserverRequest> sent) {
            received.addAll(sent);
        }

        ObserverRequest next() throws InterruptedException {
            ObserverRequest next = received.poll(300, TimeUnit.SECONDS);
            assertTrue(next != null, "nothing was sent");
            return next;
        }
    }

    @BeforeEach
    void start() {
        requests.start(outputs::addAll);
    }

    @AfterEach
    void stop() {
        requests.close();
    }

    private Leader follow(long epoch, List<MirroredTxn> missed) {
        var leader = new Leader();
        requests.inSync(leader, epoch, tree, missed);
        return leader;
    }

    /// Connects a client with the session that another server has created.
    private void connect(Leader leader) throws InterruptedException {
        requests.submit(
                List.of(
                        new Input.Connect(
                                CONNECTION, SESSION, 5000, ZooKeeperSessions.password(SESSION))));
        assertEquals(
                ObserverRequest.revalidate(SESSION, 5000).toString(), leader.next().toString());
        requests.revalidated(true);
        assertInstanceOf(Output.LocalSessionAttached.class, outputs.getLast());
    }

    private static Input.Write write(long number) {
        return new Input.Write(
                CONNECTION,
                number,
                SESSION,
                ZooKeeperSessions.ATTACH_ZXID,
                new Request.Delete("/" + number, -1),
                List.of());
    }

    /// Returns the transaction that answers a forwarded write.
    private MirroredTxn answer(ObserverRequest write, long zxid) {
        return txn(write.cxid(), zxid);
    }

    private MirroredTxn txn(int cxid, long zxid) {
        var next = new Tree.Loader(tree);
        next.accept(new StateChange.SetZxid(zxid));
        tree = next.finish();
        return new MirroredTxn(
                SESSION,
                cxid,
                new AppliedTxn(
                        zxid,
                        new TxnHeader(SESSION, MYID, 0, 0, 0),
                        new Txn.Multi(List.of()),
                        tree,
                        List.of(),
                        new TxnResult.Deleted()));
    }

    /// Checks, with a sync from another client, that the leader has received nothing more.
    private void assertNothingSent(Leader leader) throws InterruptedException {
        requests.submit(List.of(new Input.Sync(99, 1)));
        assertEquals(ObserverRequest.sync(0, 0).toString(), leader.next().toString());
    }

    private List<Long> answered() {
        var numbers = new ArrayList<Long>();
        for (Output output : outputs) {
            if (output instanceof Output.Published(var _, long connection, long number)
                    && connection == CONNECTION) {
                numbers.add(number);
            }
        }
        return numbers;
    }

    private boolean isClosed() {
        return outputs.stream()
                .anyMatch(each -> each instanceof Output.Close(long id, var _) && id == CONNECTION);
    }

    @Test
    void aNewLeaderGetsOnlyWhatItsHistoryLacks() throws InterruptedException {
        Leader first = follow(1, List.of());
        connect(first);
        requests.submit(List.of(write(1), write(2)));
        ObserverRequest done = first.next();
        ObserverRequest lost = first.next();
        requests.lost();
        requests.submit(List.of(write(3)));

        Leader second = follow(2, List.of(answer(done, Zxid.of(1, 1))));
        assertEquals(List.of(1L), answered());
        ObserverRequest repeated = second.next();
        assertEquals(lost.cxid(), repeated.cxid());
        requests.committed(answer(repeated, Zxid.of(2, 1)));
        requests.committed(answer(second.next(), Zxid.of(2, 2)));
        assertEquals(List.of(1L, 2L, 3L), answered());
        assertNothingSent(second);
        assertTrue(!isClosed());
    }

    /// The client may have written something else through another server since.
    @Test
    void aNewLeaderGetsNothingOfAClientThatHasLeft() throws InterruptedException {
        Leader first = follow(1, List.of());
        connect(first);
        requests.submit(List.of(write(1)));
        first.next();
        requests.lost();
        requests.submit(
                List.of(
                        write(2),
                        new Input.Disconnected(CONNECTION),
                        new Input.Connect(8, SESSION, 5000, ZooKeeperSessions.password(SESSION)),
                        new Input.Connect(9, 0, 5000, new byte[Session.PASSWORD_BYTES]),
                        new Input.Disconnected(8),
                        new Input.Disconnected(9)));
        assertNothingSent(follow(2, List.of()));
    }

    /// The network between client and mirror may have failed, so that the mirror does not know that
    /// the client has left.
    @Test
    void aNewLeaderGetsNothingOfASessionThatIsUsedElsewhere() throws InterruptedException {
        Leader first = follow(1, List.of());
        connect(first);
        requests.submit(List.of(write(1)));
        first.next();
        requests.committed(txn(5, Zxid.of(1, 1)));
        requests.lost();
        requests.submit(List.of(write(2)));
        Leader second = follow(2, List.of());
        assertTrue(isClosed());
        assertNothingSent(second);
    }

    @Test
    void aClientThatLeavesEarlyGetsNoSession() throws InterruptedException {
        Leader leader = follow(1, List.of());
        requests.submit(
                List.of(
                        new Input.Connect(8, SESSION, 5000, ZooKeeperSessions.password(SESSION)),
                        new Input.Disconnected(8)));
        leader.next();
        requests.revalidated(true);
        assertEquals(Map.of(), requests.timeouts());
    }

    /// The leader may still execute what it received over the broken link. A later write of the
    /// same client must not be executed without it.
    @Test
    void theSameLeaderNeverGetsAWriteTwice() throws InterruptedException {
        Leader first = follow(1, List.of());
        connect(first);
        requests.submit(List.of(write(1)));
        first.next();
        requests.lost();
        requests.submit(List.of(write(2)));
        Leader again = follow(1, List.of());
        assertTrue(isClosed());
        assertNothingSent(again);
    }

    @Test
    void aConnectionWithoutItsSessionWritesNothing() throws InterruptedException {
        Leader leader = follow(1, List.of());
        connect(leader);
        requests.submit(
                List.of(new Input.Connect(8, SESSION, 5000, ZooKeeperSessions.password(SESSION))));
        leader.next();
        requests.submit(List.of(write(1)));
        requests.revalidated(true);
        requests.submit(List.of(write(2)));
        assertTrue(isClosed());
        assertNothingSent(leader);

        requests.submit(
                List.of(new Input.Connect(9, SESSION, 5000, new byte[Session.PASSWORD_BYTES])));
        assertEquals(new Output.ConnectRejected(9), outputs.getLast());
    }

    @Test
    void requestsGoOnInOrderAfterTheCut() throws InterruptedException {
        Leader leader = follow(1, List.of());
        connect(leader);
        requests.submit(List.of(write(1)));
        ObserverRequest unanswered = leader.next();
        assertTrue(unanswered.cxid() < 0, "may be taken for a number of the client's own");
        requests.hold();
        requests.submit(List.of(write(2)));

        var member = new ArrayList<Input>();
        var inbox =
                new MemberInbox() {
                    @Override
                    public void submit(List<Input> batch) {
                        member.addAll(batch);
                    }

                    @Override
                    public boolean isFull(int pending) {
                        return false;
                    }
                };
        requests.redirectTo(inbox, tree);
        requests.submit(List.of(write(3)));
        assertEquals(
                List.of(new Input.Resumed(CONNECTION, SESSION), write(1), write(2), write(3)),
                member);
        assertTrue(leader.received.isEmpty());
    }

    @Test
    void aCutThatFailsLeavesNoTrace() throws InterruptedException {
        Leader leader = follow(1, List.of());
        connect(leader);
        requests.hold();
        requests.submit(List.of(write(1)));
        assertTrue(!requests.awaitBarrier(TimeUnit.MILLISECONDS.toNanos(1)));
        leader.next(); // The sync, which nobody has answered.
        requests.release();
        requests.committed(answer(leader.next(), Zxid.of(1, 1)));
        assertEquals(List.of(1L), answered());
        assertTrue(!isClosed());
    }
}
