package dev.ensemble.server.link;

import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.proto.PeerProto;
import dev.ensemble.server.proto.PeerProto.Frame;
import dev.ensemble.server.tls.PeerTls;
import dev.ensemble.server.zab.Hello;
import dev.ensemble.server.zab.liveness.SecondProcesses;
import dev.ensemble.server.zab.liveness.StartCounters;
import dev.ensemble.server.zab.liveness.StartId;

import org.jspecify.annotations.Nullable;

import java.security.SecureRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.function.Supplier;

/// Builds this member's hello and checks those of other members. Also tracks their start counters,
/// which reveal a disk restored from an older copy, and processes that run on a copy of a disk
/// alongside the original (safety rule 9).
///
/// Owned by the link thread, except [#startCounters].
final class HelloCheck {
    /// The reason for rejecting a connection as a link.
    ///
    /// @param laterStart number of a later start of the same disk that this member has seen; 0 for
    ///   none
    /// @param isCopy whether the process runs on a copy of a running member's disk
    record Rejection(String reason, long laterStart, boolean isCopy) {
        Rejection(String reason) {
            this(reason, 0, false);
        }
    }

    private static final int LOWEST_PROTOCOL = 1;

    /// With TLS the hello follows the TLS handshake, so its timeout is multiplied by this.
    private static final int TLS_HELLO_FACTOR = 3;

    /// Random id of this process. It distinguishes two processes that use the same disk, or a copy
    /// of it.
    private final long processId = new SecureRandom().nextLong() | 1;

    private final long startedNanos = System.nanoTime();
    private final SecondProcesses secondProcesses = new SecondProcesses();
    private final Links.Options options;
    private final Supplier<Hello> ownHello;
    private final PeerTls tls;
    private final LinkDialers dialers;
    private final IntFunction<@Nullable LinkConnection> links;
    private volatile StartCounters startCounters;

    /// Whether another member has found that this process runs on a copy.
    private boolean runsOnCopy;

    /// @param links returns the link to a member; null if there is none
    HelloCheck(
            Links.Options options,
            Supplier<Hello> ownHello,
            PeerTls tls,
            LinkDialers dialers,
            IntFunction<@Nullable LinkConnection> links) {
        this.options = options;
        this.ownHello = ownHello;
        this.tls = tls;
        this.dialers = dialers;
        this.links = links;
        this.startCounters = options.startCounters();
    }

    StartCounters startCounters() {
        return startCounters;
    }

    /// Returns the timeout for the hello, TLS handshake included.
    int timeoutMillis() {
        return (tls.tls() == null ? 1 : TLS_HELLO_FACTOR) * options.timing().helloMillis();
    }

    Frame hello(int to, long lastLinkNumber) {
        Hello mine = ownHello.get();
        PeerProto.Hello.Builder hello =
                LinkCodec.hello(mine, to, lastLinkNumber).toBuilder()
                        .setProcess(processId)
                        .setUptimeMillis(
                                TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startedNanos))
                        .setAcceptsFragments(true)
                        .setAcceptsQueries(true);
        if (options.lifeline() != null) {
            Lifeline.Endpoint endpoint = options.lifeline().endpoint();
            hello.setLifelinePort(endpoint.port()).setLifelineNumber(endpoint.processId());
        }
        return Frame.newBuilder().setIncarnation(mine.incarnation()).setHello(hello).build();
    }

    /// Records a new start number that a member has reported in or since its hello.
    void startChanged(LinkConnection connection) {
        startCounters = startCounters.with(connection.hello().incarnation(), connection.start());
    }

    /// Records that the process at the other end of a link was running at the given time.
    void wasRunning(LinkConnection link, long atNanos) {
        secondProcesses.wasRunning(link.start().process(), atNanos);
    }

    /// Rejects every hello from now on.
    ///
    /// @return true on the first call
    boolean markAsCopy() {
        boolean isNew = !runsOnCopy;
        runsOnCopy = true;
        return isNew;
    }

    /// Returns when the sender of a hello that has just arrived was started, on this member's
    /// monotonic clock.
    static long startedNanos(PeerProto.Hello hello) {
        return System.nanoTime() - TimeUnit.MILLISECONDS.toNanos(hello.getUptimeMillis());
    }

    /// Returns the reason for rejecting this member; null to accept it.
    ///
    /// @param dialed the myid that this member dialed; 0 if the other side dialed
    /// @param fetching whether this is a separate connection for a snapshot
    @Nullable Rejection rejection(PeerProto.Hello hello, int dialed, boolean fetching) {
        Hello theirs = LinkCodec.hello(hello);
        int to = hello.getTo();
        Hello mine = ownHello.get();
        int myid = theirs.myid();
        if (runsOnCopy) {
            return new Rejection(copyReason(mine.myid()));
        }
        if (theirs.protocol() < LOWEST_PROTOCOL) {
            return new Rejection(
                    String.format(
                            "member %d speaks peer protocol %d; the lowest supported one is %d",
                            myid, theirs.protocol(), LOWEST_PROTOCOL));
        }
        if (myid < 1 || myid > QuorumConfig.MAX_MYID) {
            return new Rejection(
                    "myid " + myid + " is invalid: it must be 1 to " + QuorumConfig.MAX_MYID);
        }
        if (!mine.ensembleId().isEmpty()
                && !theirs.ensembleId().isEmpty()
                && !mine.ensembleId().equals(theirs.ensembleId())) {
            return new Rejection(
                    String.format(
                            "member %d belongs to ensemble %s, member %d to %s",
                            myid, theirs.ensembleId(), mine.myid(), mine.ensembleId()));
        }
        if (to != 0 && to != mine.myid()) {
            return new Rejection(
                    "member " + myid + " asks for member " + to + ", but this is " + mine.myid());
        }
        if (dialed != 0 && dialed != myid) {
            return new Rejection("the address of member " + dialed + " belongs to member " + myid);
        }
        if (myid == mine.myid()) {
            return new Rejection("two members have the myid " + myid);
        }
        LinkConnection present = links.apply(myid);
        if (present != null && present.hello().incarnation() != theirs.incarnation()) {
            return new Rejection(
                    fetching
                            ? "member "
                                    + myid
                                    + " asks for a snapshot with another incarnation than its link"
                            : "member "
                                    + myid
                                    + " is linked with another disk: two may share a myid");
        }
        return null;
    }

    /// Returns the reason for rejecting this process of a member; null to accept it.
    ///
    /// Another process never replaces an existing link, whatever its start counter. This does not
    /// delay a restart: the old link was closed with its process, or is closed when the rebooted
    /// host answers the heartbeat sent here with a TCP reset.
    @Nullable Rejection processRejection(PeerProto.Hello hello) {
        int myid = hello.getMyid();
        var start = new StartId(hello.getStarts(), hello.getProcess());
        if (secondProcesses.isCopy(start.process())) {
            return new Rejection(copyReason(myid), 0, true);
        }
        LinkConnection present = links.apply(myid);
        StartId latest = startCounters.laterStart(hello.getIncarnation(), start);
        if (present != null && start.isOfOtherProcess(present.start())) {
            boolean isYounger = startedNanos(hello) - present.startedNanos() > 0;
            if (isYounger
                    && secondProcesses.suspect(
                            start.process(), present.start().process(), System.nanoTime())) {
                present.sendAlive();
            }
            // An older process must learn that it was replaced, or both would keep voting.
            return new Rejection(
                    "another process of member " + myid + " is still linked",
                    isYounger || latest == null ? 0 : latest.number(),
                    false);
        }
        if (latest != null) {
            return new Rejection(
                    String.format(
                            "the disk of member %d was rolled back: start %d after start %d",
                            myid, start.number(), latest.number()),
                    latest.number(),
                    false);
        }
        return null;
    }

    private static String copyReason(int myid) {
        return "this process of member "
                + myid
                + " runs on a copy of the disk of a running member. To start a new ensemble from"
                + " copies, use: ensemble clone";
    }

    /// Returns the reason why the certificate of the other end does not belong to the member that
    /// it claims to be; null if it does, or if none is needed.
    @Nullable String identityRejection(LinkConnection connection, int myid) {
        return tls.rejection(
                connection.session(),
                new PeerTls.ExpectedPeer(
                        myid,
                        ownHello.get().plainEnsembleId(),
                        dialers.hosts(myid),
                        dialers.hosts()),
                connection.dialed() != 0);
    }
}
