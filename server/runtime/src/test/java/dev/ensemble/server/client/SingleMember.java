package dev.ensemble.server.client;

import dev.ensemble.server.member.Input;
import dev.ensemble.server.member.Output;
import dev.ensemble.server.model.AclRules;
import dev.ensemble.server.model.Session;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.testkit.Pause;
import dev.ensemble.server.tree.AppliedTxn;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.tree.request.TxnPreparer;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/// A single member with no disk and no peers. It prepares and applies each write immediately on one
/// thread, with the production code for trees, sessions and rejections.
final class SingleMember implements MemberInbox, AutoCloseable {
    private final ExecutorService thread = Executors.newSingleThreadExecutor();
    private final TxnPreparer preparation;
    private final Set<Long> touched = ConcurrentHashMap.newKeySet();
    private final List<Input> held = new ArrayList<>();
    private Consumer<List<Output>> clients = _ -> {};
    private boolean holding;
    private volatile boolean failing;
    private volatile boolean full;
    private final AtomicReference<Runnable> duringNextSubmit = new AtomicReference<>(() -> {});
    private Tree tree = Tree.initial();

    SingleMember(AclRules rules) {
        this.preparation = new TxnPreparer(rules, new TxnPreparer.Options(false, true, true));
    }

    void serve(Consumer<List<Output>> outputs) {
        run(() -> {
            clients = outputs;
            clients.accept(List.of(new Output.Serving(true)));
        });
    }

    /// Collects inputs from now on. [#releaseInputs] handles all of them in one turn.
    void holdInputs() {
        run(() -> holding = true);
    }

    void releaseInputs() {
        run(() -> {
            holding = false;
            List<Input> all = List.copyOf(held);
            held.clear();
            turn(all);
        });
    }

    /// Answers all collected writes with an internal error.
    void failHeldWrites() {
        run(() -> {
            holding = false;
            List<Output> out = new ArrayList<>();
            for (Input input : held) {
                if (input instanceof Input.Write write) {
                    out.add(new Output.SystemError(write.connection(), write.number()));
                }
            }
            held.clear();
            clients.accept(out);
        });
    }

    /// Sets whether the member's disk is behind.
    void setFull(boolean now) {
        full = now;
    }

    @Override
    public boolean isFull(int pending) {
        return full;
    }

    /// Publishes arbitrary member outputs.
    void publish(Output... outputs) {
        run(() -> clients.accept(List.of(outputs)));
    }

    /// Applies a transaction of another member's client.
    void apply(Txn txn) {
        run(() -> {
            List<Output> out = new ArrayList<>();
            apply(0, 0, 0, txn, out);
            clients.accept(out);
        });
    }

    void expire(long session) {
        run(() -> {
            List<Output> out = new ArrayList<>();
            apply(0, 0, session, new Txn.CloseSession(tree.ephemerals(session)), out);
            clients.accept(out);
        });
    }

    /// Moves a session to a client of another member.
    void attachElsewhere(long session) {
        run(() -> {
            List<Output> out = new ArrayList<>();
            apply(0, 0, session, new Txn.AttachSession(5000), out);
            clients.accept(out);
        });
    }

    boolean isTouched(long session) {
        return touched.contains(session);
    }

    void forgetTouches() {
        touched.clear();
    }

    /// Waits for inputs to be collected, and returns their number. Session reports do not count,
    /// since a timer sends them.
    int awaitHeld(int count) {
        for (int size = heldCount(); ; size = heldCount()) {
            if (size >= count) {
                return size;
            }
            Pause.millis(1);
        }
    }

    private int heldCount() {
        return ask(() -> held.stream().filter(each -> !(each instanceof Input.Touched)).toList())
                .size();
    }

    private void run(Runnable action) {
        ask(() -> {
            action.run();
            return true;
        });
    }

    private <T> T ask(Callable<T> question) {
        try {
            return thread.submit(question).get(300, TimeUnit.SECONDS);
        } catch (Exception e) {
            throw new IllegalStateException("the member failed", e);
        }
    }

    /// Makes the next submission of a batch that contains a write fail.
    void failNextWrite() {
        failing = true;
    }

    /// Runs an action on the I/O thread that submits the next inputs, during that submission.
    void duringNextSubmit(Runnable action) {
        duringNextSubmit.set(action);
    }

    @Override
    public void submit(List<Input> batch) {
        duringNextSubmit.getAndSet(() -> {}).run();
        if (failing && batch.stream().anyMatch(input -> input instanceof Input.Write)) {
            failing = false;
            throw new AssertionError("a test's");
        }
        thread.execute(() -> {
            if (holding) {
                held.addAll(batch);
            } else {
                turn(batch);
            }
        });
    }

    private void turn(List<Input> batch) {
        List<Output> out = new ArrayList<>();
        batch.forEach(input -> step(input, out));
        if (!out.isEmpty()) {
            clients.accept(out);
        }
    }

    private void step(Input input, List<Output> out) {
        switch (input) {
            case Input.Connect connect -> connect(connect, out);
            case Input.Write w -> {
                Txn txn =
                        preparation.prepare(
                                w.request(),
                                w.session(),
                                w.attachZxid(),
                                w.identities(),
                                System.currentTimeMillis(),
                                tree);
                apply(w.connection(), w.number(), w.session(), txn, out);
            }
            case Input.Sync(long connection, long number) ->
                    out.add(new Output.Synced(connection, number));
            case Input.Touched(int _, long _, long[] sessions) ->
                    Arrays.stream(sessions).forEach(touched::add);
            case Input.Disconnected _, Input.Resumed _, Input.Wake _ -> {}
            case Input.PeerEvent _,
                    Input.SnapshotLoaded _,
                    Input.SnapshotStored _,
                    Input.InstalledSnapshotLoaded _,
                    Input.RequestError _,
                    Input.TransferLeadership _,
                    Input.ChangeMembers _,
                    Input.RaiseFeatureLevel _,
                    Input.ChangeTenant _,
                    Input.EditZnodes _ ->
                    throw new IllegalArgumentException("not of a client: " + input);
        }
    }

    private void connect(Input.Connect connect, List<Output> out) {
        if (connect.session() == 0) {
            var create = new Txn.CreateSession(connect.timeoutMillis(), connect.password());
            apply(connect.connection(), 0, 0, create, out);
            return;
        }
        Session session = tree.session(connect.session());
        if (session != null && Arrays.equals(session.password(), connect.password())) {
            var attach = new Txn.AttachSession(connect.timeoutMillis());
            apply(connect.connection(), 0, session.id(), attach, out);
        } else {
            out.add(new Output.ConnectRejected(connect.connection()));
        }
    }

    private void apply(long connection, long number, long session, Txn txn, List<Output> out) {
        long zxid = tree.zxid() + 1;
        var header = new TxnHeader(session, 1, 1, zxid, System.currentTimeMillis());
        AppliedTxn applied = tree.apply(zxid, header, txn);
        out.add(new Output.Published(applied, connection, number));
        tree = applied.tree();
    }

    @Override
    public void close() {
        thread.shutdown();
    }
}
