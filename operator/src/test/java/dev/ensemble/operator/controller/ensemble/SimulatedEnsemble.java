package dev.ensemble.operator.controller.ensemble;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.operator.api.TlsStage;
import dev.ensemble.operator.memberclient.Audience;
import dev.ensemble.operator.memberclient.EnsembleClient;
import dev.ensemble.operator.memberclient.EnsembleClient.MembershipChange;
import dev.ensemble.operator.memberclient.EnsembleClient.RequestOutcome;
import dev.ensemble.operator.memberclient.EnsembleClient.StatusAnswer;
import dev.ensemble.operator.memberclient.MemberStatus;
import dev.ensemble.operator.plan.RecoveryDecision;

import org.jspecify.annotations.Nullable;

import java.net.URI;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/// Simulated members of one ensemble, as the operator sees them: votes, data and leadership. They
/// follow `docs/http-api.md`, and fail the test if the operator sends a request that it must never
/// send.
final class SimulatedEnsemble implements EnsembleClient {
    private static final int MAX_VOTER_CHANGES = 2;
    private static final int FIRST_OBSERVER = 101;

    /// Data on a member's volumes.
    static final class Disk {
        boolean formed;
        int incarnation;

        /// Last committed transaction on this disk.
        int lastCommitted;

        /// Id of the last recovery that this disk went through; empty if there was none.
        String recovery = "";

        /// Id of the recovery for which a Job restored a backup here; empty if none did.
        String restoredFor = "";
    }

    /// Configuration that a process has loaded.
    ///
    /// @param restartHash hash of the settings that need a restart
    /// @param live settings that are reloaded at runtime
    /// @param hash hash of the active configuration
    /// @param peerTls how the member connects to other members
    record LoadedConfig(String restartHash, String live, String hash, TlsStage.Side peerTls) {}

    /// A running member.
    private static final class Server {
        private final Disk disk;

        /// Whether the process began as a mirror of ZooKeeper. Without a formed disk it still is
        /// one.
        private final boolean mirrors;

        private LoadedConfig started;
        private int syncTurns;

        /// Changed configuration file that the member has not loaded yet; null if there is none.
        private @Nullable LoadedConfig file;

        private int reloadTurns;

        Server(Disk disk, boolean mirrors, LoadedConfig started, int syncTurns) {
            this.disk = disk;
            this.mirrors = mirrors;
            this.started = started;
            this.syncTurns = syncTurns;
        }

        boolean isMirror() {
            return mirrors && !disk.formed;
        }
    }

    private final Random random;
    private final Map<Integer, Server> running = new TreeMap<>();

    /// Voters of the committed configuration with the incarnation that each vote belongs to.
    private final Map<Integer, Integer> voters = new TreeMap<>();

    /// Observers of the committed configuration.
    private final Set<Integer> observers = new TreeSet<>();

    /// Members with a client port in the committed configuration.
    private final Set<Integer> withClientPort = new TreeSet<>();

    private final Set<Integer> silent = new TreeSet<>();
    private boolean formed;
    private int formations;
    private int version = 1;
    private int committed;
    private int incarnations;
    private int leader;
    private int epoch = 1;
    private int deposed;
    private int deposedEpoch;
    private Set<Integer> deposedVoters = Set.of();
    private int deposedTurns;
    private int pendingTurns;
    private @Nullable MembershipChange pending;
    private int electionTurns;
    private boolean calm;

    /// Id of the latest recovery. Only members that went through it can connect to the leader.
    private String recovery = "";

    SimulatedEnsemble(Random random) {
        this.random = random;
    }

    void calm() {
        calm = true;
        silent.clear();
        deposedTurns = 0;
    }

    /// Forgets an ensemble whose data was deleted on purpose, so that a new one may form.
    void forget() {
        formed = false;
        formations = 0;
        leader = 0;
        deposedTurns = 0;
        pending = null;
        voters.clear();
        observers.clear();
        withClientPort.clear();
    }

    /// Returns how often the ensemble has formed.
    int formations() {
        return formations;
    }

    Set<Integer> voters() {
        return voters.keySet();
    }

    Set<Integer> observers() {
        return observers;
    }

    /// Returns whether the member serves clients as an observer.
    boolean isServingObserver(int myid) {
        return observers.contains(myid) && isUpToDate(myid);
    }

    int leader() {
        return leader;
    }

    Set<Integer> withClientPort() {
        return withClientPort;
    }

    boolean isInSync(int myid) {
        return leader != 0 && hasVoteAndData(myid);
    }

    /// Returns whether the member has its vote and all data. It would be in sync if there were a
    /// leader.
    boolean hasVoteAndData(int myid) {
        Server server = running.get(myid);
        return server != null
                && server.syncTurns == 0
                && Objects.equals(voters.get(myid), server.disk.incarnation);
    }

    boolean isReady(int myid) {
        return isInSync(myid)
                || isServingObserver(myid)
                || (leader == 0
                        && running.containsKey(myid)
                        && (voters.containsKey(myid) || observers.contains(myid)));
    }

    boolean isUpToDate(int myid) {
        Server server = running.get(myid);
        return leader != 0 && server != null && server.syncTurns == 0;
    }

    /// Returns whether this member's disk may be lost without loss of acknowledged writes.
    boolean mayLoseDisk(int myid) {
        long safe =
                voters.keySet().stream()
                        .filter(each -> each != myid)
                        .filter(this::isInSync)
                        .count();
        return pending == null && (!voters.containsKey(myid) || safe > voters.size() / 2);
    }

    private Server server(int myid) {
        return Objects.requireNonNull(running.get(myid));
    }

    String recovery() {
        return recovery;
    }

    /// Does what `--recovery` does when a member starts: the chosen member becomes the only voter,
    /// and every other one discards its data.
    void recover(int myid, Disk disk, @Nullable RecoveryDecision decision) {
        String id = decision == null ? "" : decision.id();
        assertTrue(id.compareTo(disk.restoredFor) >= 0, "starts before the restore is recorded");
        if (decision == null || id.equals(disk.recovery)) {
            return;
        }
        disk.recovery = id;
        if (myid != decision.myid() || id.equals(recovery)) {
            disk.formed = false;
            disk.incarnation = 0;
            disk.lastCommitted = 0;
            return;
        }
        if (decision.restoresBackup()) {
            assertEquals(id, disk.restoredFor, "the chosen member starts without the backup");
        } else {
            assertEquals(zxid(disk), decision.zxid(), "the chosen member has other data");
        }
        recovery = id;
        disk.formed = true;
        disk.incarnation = ++incarnations;
        committed = disk.lastCommitted;
        leader = 0;
        deposedTurns = 0;
        pending = null;
        version++;
        observers.clear();
        withClientPort.retainAll(Set.of(myid));
        voters.clear();
        voters.put(myid, disk.incarnation);
    }

    /// Returns whether no running voter has more committed transactions than this one.
    boolean hasNewestData(int myid) {
        return voters.keySet().stream()
                .filter(running::containsKey)
                .allMatch(
                        each -> server(each).disk.lastCommitted <= server(myid).disk.lastCommitted);
    }

    private static String zxid(Disk disk) {
        return "0x" + Long.toHexString((1L << 32) + disk.lastCommitted);
    }

    /// @param mirrors whether the pod runs `mirror start` and not `serve`
    void start(int myid, Disk disk, boolean mirrors, LoadedConfig started) {
        running.put(myid, new Server(disk, mirrors, started, 1 + random.nextInt(5)));
        running.forEach((other, server) ->
                assertTrue(
                        canConnect(started.peerTls(), server.started.peerTls()),
                        () ->
                                "members %d and %d do not understand each other: %s, %s"
                                        .formatted(
                                                myid,
                                                other,
                                                started.peerTls(),
                                                server.started.peerTls())));
    }

    /// Returns whether two members can connect: one of them dials in a way that the other accepts,
    /// and they trust the same CA.
    private static boolean canConnect(TlsStage.Side one, TlsStage.Side other) {
        boolean near = Math.abs(one.mode().level() - other.mode().level()) <= 1;
        boolean speaks =
                Math.max(one.mode().level(), other.mode().level()) > TlsStage.Mode.Accept.level();
        return near && (!speaks || one.source().equals(other.source()));
    }

    void stop(int myid) {
        running.remove(myid);
        silent.remove(myid);
        if (leader == myid) {
            leader = 0;
            electionTurns = random.nextInt(3);
        }
    }

    /// Makes a mirror replace ZooKeeper, as the only voter. Returns whether it did.
    boolean cut(int myid) {
        Server server = running.get(myid);
        if (server == null || !server.isMirror() || formed) {
            return false;
        }
        formed = true;
        formations++;
        server.disk.formed = true;
        server.disk.incarnation = ++incarnations;
        server.syncTurns = 0;
        voters.put(myid, server.disk.incarnation);
        return true;
    }

    /// Returns whether the member is a mirror, which may be restarted at any time.
    boolean isMirror(int myid) {
        Server server = running.get(myid);
        return server != null && server.isMirror();
    }

    void fallBehind(int myid) {
        if (leader != 0 && leader == myid && running.size() > 1) {
            depose(myid);
        } else if (running.containsKey(myid)) {
            server(myid).syncTurns += 1 + random.nextInt(6);
        }
    }

    /// Deposes a leader. It claims for a few more turns that it still leads.
    private void depose(int myid) {
        deposed = myid;
        deposedEpoch = epoch;
        deposedVoters = new TreeSet<>(voters.keySet());
        deposedTurns = 1 + random.nextInt(3);
        leader = 0;
        electionTurns = random.nextInt(4);
        server(myid).syncTurns = deposedTurns + 1;
    }

    void setSilent(int myid, boolean is) {
        if (is) {
            silent.add(myid);
        } else {
            silent.remove(myid);
        }
    }

    /// Returns whether the member runs with another configuration.
    boolean lacksConfig(int myid, String hash) {
        Server server = running.get(myid);
        return server != null && !server.started.hash().equals(hash);
    }

    /// Delivers a changed configuration file. Each member loads it some turns later, as far as it
    /// can without a restart.
    private void reload(LoadedConfig file) {
        running.forEach((_, server) -> {
            if (!file.equals(server.file)) {
                server.file = file;
                server.reloadTurns = 1 + random.nextInt(calm ? 3 : random.nextInt(6) == 0 ? 60 : 8);
            } else if (server.reloadTurns > 0 && --server.reloadTurns == 0) {
                server.started = afterReload(server.started, file);
            }
        });
    }

    private static LoadedConfig afterReload(LoadedConfig started, LoadedConfig file) {
        if (file.restartHash().equals(started.restartHash())) {
            return file;
        }
        return file.live().equals(started.live())
                ? started
                : new LoadedConfig(
                        started.restartHash(),
                        file.live(),
                        "%s and %s".formatted(started.restartHash(), file.live()),
                        started.peerTls());
    }

    /// Simulates one turn.
    ///
    /// @param declared number of members in the configuration file
    /// @param mayForm whether the file allows a formation
    /// @param clientPorts whether the file has a client port for each member
    /// @param file current configuration file; null if there is none
    void turn(int declared, boolean mayForm, boolean clientPorts, @Nullable LoadedConfig file) {
        if (file != null) {
            reload(file);
        }
        deposedTurns = Math.max(0, deposedTurns - 1);
        if (mayForm) {
            form(declared, clientPorts);
        }
        if (!formed) {
            return;
        }
        elect();
        if (leader == 0) {
            return;
        }
        for (Server server : running.values()) {
            server.syncTurns =
                    Math.max(server.disk.recovery.equals(recovery) ? 0 : 1, server.syncTurns - 1);
        }
        restoreVotes();
        if (hasQuorum(voters.keySet())) {
            committed++;
            running.forEach((myid, server) -> {
                if (server.syncTurns == 0) {
                    server.disk.lastCommitted = committed;
                    server.disk.formed = true;
                }
            });
        }
        MembershipChange change = pending;
        if (change != null && --pendingTurns <= 0 && hasQuorums(change)) {
            commit(change);
            pending = null;
        }
    }

    /// Returns whether a change can be committed: it needs a quorum of the old voters and one of
    /// the new voters.
    private boolean hasQuorums(MembershipChange change) {
        Set<Integer> next = votersAfter(change);
        return hasQuorum(voters.keySet())
                && next.stream()
                                .filter(each ->
                                        voters.containsKey(each)
                                                ? isInSync(each)
                                                : isUpToDate(each))
                                .count()
                        > next.size() / 2;
    }

    private Set<Integer> votersAfter(MembershipChange change) {
        Set<Integer> next = new TreeSet<>(voters.keySet());
        next.removeAll(change.remove());
        next.addAll(joining(change, true));
        return next;
    }

    /// Returns the members that the change adds as voters, or as observers.
    private static Set<Integer> joining(MembershipChange change, boolean votes) {
        Set<Integer> joining = new TreeSet<>();
        change.add()
                .forEach((myid, line) -> {
                    if (line.contains(votes ? ":participant" : ":observer")) {
                        joining.add(myid);
                    }
                });
        return joining;
    }

    private void form(int declared, boolean clientPorts) {
        for (int myid = 1; myid <= declared; myid++) {
            if (!running.containsKey(myid) || server(myid).disk.formed || server(myid).mirrors) {
                return;
            }
        }
        formed = true;
        formations++;
        committed = 0;
        voters.clear();
        for (int myid = 1; myid <= declared; myid++) {
            Server server = server(myid);
            server.disk.formed = true;
            server.disk.incarnation = ++incarnations;
            server.syncTurns = 0;
            voters.put(myid, server.disk.incarnation);
            if (clientPorts) {
                withClientPort.add(myid);
            }
        }
    }

    private void elect() {
        if (leader != 0 && (!running.containsKey(leader) || !canLead(leader))) {
            leader = 0;
        }
        if (leader != 0 || electionTurns-- > 0) {
            return;
        }
        List<Integer> able =
                voters.keySet().stream()
                        .filter(each -> running.containsKey(each) && hasOwnDisk(each))
                        .filter(each -> !(deposedTurns > 0 && each == deposed))
                        .toList();
        if (able.size() <= voters.size() / 2) {
            return;
        }
        int best =
                able.stream()
                        .max(Comparator.comparingInt(each -> server(each).disk.lastCommitted))
                        .orElseThrow();
        assertTrue(
                server(best).disk.lastCommitted >= committed,
                () -> "what was acknowledged is lost: " + committed);
        leader = best;
        epoch++;
        if (pending != null && random.nextBoolean()) {
            pending = null; // The change was in no log of the electing quorum.
        }
        server(best).syncTurns = 0;
    }

    private boolean hasOwnDisk(int myid) {
        return Objects.equals(voters.get(myid), server(myid).disk.incarnation);
    }

    private boolean canLead(int myid) {
        return voters.containsKey(myid)
                && hasOwnDisk(myid)
                && voters.keySet().stream()
                                .filter(each -> running.containsKey(each) && hasOwnDisk(each))
                                .count()
                        > voters.size() / 2;
    }

    private boolean hasQuorum(Set<Integer> of) {
        return of.stream().filter(this::isInSync).count() > of.size() / 2;
    }

    /// Returns the vote to a voter with an empty disk once it has all data (safety rule 7).
    private void restoreVotes() {
        running.forEach((myid, server) -> {
            if (server.disk.incarnation == 0) {
                server.disk.incarnation = ++incarnations;
                server.syncTurns = Math.max(server.syncTurns, 1 + random.nextInt(4));
            }
            if (server.syncTurns == 0
                    && pending == null
                    && voters.containsKey(myid)
                    && !hasOwnDisk(myid)
                    && hasQuorum(voters.keySet())) {
                voters.put(myid, server.disk.incarnation);
                version++;
            }
        });
    }

    private void commit(MembershipChange change) {
        change.remove().forEach(voters::remove);
        withClientPort.removeAll(change.remove());
        change.add()
                .forEach((myid, line) -> {
                    assertFalse(line.contains(";"), "a port for clients is published");
                    withClientPort.remove(myid);
                });
        observers.removeAll(change.remove());
        observers.addAll(joining(change, false));
        joining(change, true).stream()
                .filter(myid -> !voters.containsKey(myid))
                .forEach(myid -> {
                    Server server = running.get(myid);
                    voters.put(myid, server == null ? -1 : server.disk.incarnation);
                });
        version++;
        if (!voters.containsKey(leader)) {
            leader = 0;
        }
    }

    static int myid(URI root) {
        return Integer.parseInt(root.getHost().substring(1));
    }

    @Override
    public Map<Integer, StatusAnswer> askStatus(Map<Integer, URI> members) {
        return askStatus(members, UnaryOperator.identity());
    }

    Map<Integer, StatusAnswer> askStatus(
            Map<Integer, URI> members, UnaryOperator<MemberStatusBuilder> misread) {
        Map<Integer, StatusAnswer> answers = new TreeMap<>();
        members.keySet()
                .forEach(myid -> {
                    boolean answers_ =
                            running.containsKey(myid) && !silent.contains(myid) && !isMirror(myid);
                    answers.put(
                            myid,
                            answers_
                                    ? new StatusAnswer.Known(misread.apply(status(myid)).build())
                                    : new StatusAnswer.Unknown("does not respond"));
                });
        return answers;
    }

    private MemberStatusBuilder status(int myid) {
        if (deposedTurns > 0 && myid == deposed) {
            return leaderStatus(myid, deposedEpoch, deposedVoters, true);
        }
        if (myid == leader) {
            return leaderStatus(myid, epoch, voters.keySet(), false);
        }
        boolean follows = isUpToDate(myid);
        var members = voters.keySet().stream().map(this::voter).toList();
        return commonStatus(myid)
                .role(!follows ? "looking" : observers.contains(myid) ? "observer" : "follower")
                .follows(follows ? leader : null, epoch)
                .configuration(
                        server(myid).disk.formed
                                ? new MemberStatus.Configuration("0x" + version, false, members)
                                : null);
    }

    private MemberStatusBuilder leaderStatus(
            int myid, int inEpoch, Set<Integer> of, boolean stale) {
        List<MemberStatus.Voter> list = new ArrayList<>();
        boolean all = stale || of.stream().allMatch(this::isInSync);
        int synced = stale ? of.size() : (int) of.stream().filter(this::isInSync).count();
        int needed = of.size() / 2 + 1;
        for (int each : of) {
            boolean in = stale || isInSync(each);
            boolean safe = !in || (all && synced - 1 >= needed && pending == null);
            list.add(new MemberStatus.Voter(each, in, in, 0L, "0x1", safe, List.of()));
        }
        List<MemberStatus.Learner> learners =
                running.keySet().stream()
                        .filter(each -> !of.contains(each))
                        .map(each -> new MemberStatus.Learner(each, 0L, isUpToDate(each)))
                        .toList();
        List<MemberStatus.Member> members = new ArrayList<>();
        of.forEach(each -> members.add(voter(each)));
        observers.forEach(each -> members.add(observer(each)));
        return commonStatus(myid)
                .role("leader")
                .follows(myid, inEpoch)
                .configuration(
                        new MemberStatus.Configuration("0x" + version, pending != null, members))
                .quorum(new MemberStatus.Quorum(of.size(), needed, synced, synced - needed))
                .voters(list)
                .learners(learners);
    }

    private MemberStatus.Member voter(int myid) {
        String client = withClientPort.contains(myid) ? "0.0.0.0:2181" : null;
        return new MemberStatus.Member(myid, "participant", "0x1", null, client);
    }

    private static MemberStatus.Member observer(int myid) {
        String host = "orders-obs-%d.orders-peers.shop.svc".formatted(myid - FIRST_OBSERVER);
        return new MemberStatus.Member(myid, "observer", "0x1", host + ":2888", null);
    }

    private MemberStatusBuilder commonStatus(int myid) {
        Server server = server(myid);
        return MemberStatusBuilder.of(myid)
                .version("1", server.started.hash())
                .zxid(zxid(server.disk))
                .identity(server.disk.formed ? "member" : "blank", "0x1")
                .file(new MemberStatus.ConfigFile(waiting(server), null));
    }

    private static List<String> waiting(Server server) {
        LoadedConfig file = server.file;
        return file == null
                        || server.reloadTurns > 0
                        || file.restartHash().equals(server.started.restartHash())
                ? List.of()
                : List.of("tickTime");
    }

    @Override
    public RequestOutcome changeMembers(URI root, Audience audience, MembershipChange change) {
        int asked = myid(root);
        assertTrue(
                joining(change, true).stream().filter(each -> !voters.containsKey(each)).count()
                                + change.remove().stream().filter(voters::containsKey).count()
                        <= MAX_VOTER_CHANGES,
                () -> "more than two at a time: " + change);
        assertEquals(
                change.add().keySet().stream()
                        .filter(each -> each >= FIRST_OBSERVER)
                        .collect(Collectors.toSet()),
                joining(change, false),
                "observers never vote, and nobody else observes");
        if (asked != leader || !change.version().equals("0x" + version)) {
            return new RequestOutcome.Rejected("another leader or version");
        }
        assertFalse(pending != null, "two changes in flight");
        for (int myid : change.add().keySet()) {
            assertTrue(
                    isUpToDate(myid) || voters.containsKey(myid),
                    () -> "who is not level does not join: " + myid);
        }
        if (!hasQuorums(change)) {
            return new RequestOutcome.Rejected("no quorum of the new voters is in sync");
        }
        if (change.remove().contains(leader)) {
            leader = 0;
            return new RequestOutcome.Rejected("hands over first");
        }
        int luck = calm ? 3 : random.nextInt(8);
        if (luck == 0) {
            return new RequestOutcome.Unknown("the answer is lost, and so is the request");
        }
        pending = change;
        pendingTurns = random.nextInt(4);
        if (pendingTurns == 0) {
            commit(change);
            pending = null;
        }
        return luck == 1
                ? new RequestOutcome.Unknown("the answer is lost")
                : new RequestOutcome.Done();
    }

    @Override
    public RequestOutcome startRebalance(URI member, Audience audience, String id) {
        throw new AssertionError("not asked for");
    }

    @Override
    public RequestOutcome stopRebalance(URI member, Audience audience, String id) {
        throw new AssertionError("not asked for");
    }

    @Override
    public RequestOutcome transferLeadership(URI root, Audience audience, int to) {
        if (myid(root) != leader || !isInSync(to) || pending != null) {
            return new RequestOutcome.Rejected("not now");
        }
        if (random.nextInt(6) == 0) {
            return new RequestOutcome.Rejected("what was outstanding did not commit");
        }
        leader = to;
        epoch++;
        return random.nextInt(6) == 0
                ? new RequestOutcome.Unknown("lost")
                : new RequestOutcome.Done();
    }
}
