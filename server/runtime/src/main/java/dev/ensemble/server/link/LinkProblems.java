package dev.ensemble.server.link;

import dev.ensemble.server.model.MemberIdentity;
import dev.ensemble.server.transport.BackgroundLog;
import dev.ensemble.server.transport.HandshakeFailure;
import dev.ensemble.server.transport.Transport;
import dev.ensemble.server.zab.Hello;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.KeyValuePair;

import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.IntPredicate;

/// Logs link errors, and keeps the current problems for the status.
///
/// Owned by the link thread. Any thread may read the two maps.
final class LinkProblems {
    private static final Logger LOG = LoggerFactory.getLogger(Links.class);
    private static final BackgroundLog BACKGROUND_LOG = new BackgroundLog(Links.class);

    private final Links.Receiver receiver;
    private final IntPredicate isLinked;
    private final Map<Integer, String> warnings = new ConcurrentSkipListMap<>();
    private final Map<Integer, String> unlinked = new ConcurrentSkipListMap<>();
    private final Map<Integer, String> rejectedBesideLink = new HashMap<>();
    private @Nullable String lastUnidentifiedFailure;

    private volatile boolean runsOnCopy;

    LinkProblems(Links.Receiver receiver, IntPredicate isLinked) {
        this.receiver = receiver;
        this.isLinked = isLinked;
    }

    Map<Integer, String> warnings() {
        return warnings;
    }

    Map<Integer, String> unlinked() {
        if (!runsOnCopy) {
            return unlinked;
        }
        var all = new TreeMap<>(unlinked);
        all.replaceAll((_, _) -> "this data directory is a copy; see: ensemble clone");
        return all;
    }

    /// Keeps the problems of these members only.
    void setPeers(Set<Integer> peers) {
        for (int myid : peers) {
            if (!isLinked.test(myid)) {
                unlinked.putIfAbsent(myid, "no response yet");
            }
        }
        warnings.keySet().removeIf(myid -> myid != 0 && !peers.contains(myid));
        unlinked.keySet().retainAll(peers);
    }

    void linkUp(Hello own, Hello theirs) {
        int myid = theirs.myid();
        warnings.remove(myid);
        rejectedBesideLink.remove(myid);
        unlinked.remove(myid);
        if (own.state() != MemberIdentity.State.MEMBER
                && theirs.state() != MemberIdentity.State.MEMBER
                && !theirs.declares(own.bootstrapRecord(), own.declaration())) {
            unlinked.put(
                    myid,
                    "the configuration file of the member has other server.N lines or another"
                            + " ensembleId");
        }
        log(myid, "link up");
    }

    void linkDown(int myid) {
        log(myid, "link down");
        unlinked.put(myid, "the connection was closed");
    }

    void dialFailed(int myid, String reason) {
        unlinked.replace(myid, reason);
    }

    /// Logs a failed TLS handshake. An unknown client may retry endlessly, so the same reason is
    /// not logged twice in a row.
    void tlsHandshakeFailed(LinkConnection connection, Throwable cause) {
        String reason = "the TLS handshake failed: " + HandshakeFailure.describe(cause);
        if (connection.dialed() != 0) {
            // If a link exists by now, the dial was canceled and did not fail.
            if (!isLinked.test(connection.dialed())) {
                linkRejected(connection.dialed(), reason);
            }
            return;
        }
        String failure = connection.host() + " " + reason;
        if (!failure.equals(lastUnidentifiedFailure)) {
            lastUnidentifiedFailure = failure;
            LOG.atWarn()
                    .addKeyValue("host", connection.host())
                    .addKeyValue("reason", reason)
                    .log("link rejected");
        }
    }

    /// Records that one side has rejected the link. The same reason is not logged twice in a row.
    void linkRejected(int peer, String reason) {
        if (!reason.equals(warnings.put(peer, reason))) {
            LOG.atWarn()
                    .addKeyValue("peer", peer)
                    .addKeyValue("reason", reason)
                    .log("link rejected");
        }
    }

    /// Records that this member has rejected a link. If that myid is currently linked, the
    /// connection came from another process, and the status of the linked member is not affected.
    void linkRejectedHere(int peer, String reason, String host) {
        if (!isLinked.test(peer)) {
            linkRejected(peer, reason);
        } else if (!reason.equals(rejectedBesideLink.put(peer, reason))) {
            LOG.atWarn()
                    .addKeyValue("peer", peer)
                    .addKeyValue("host", host)
                    .addKeyValue("reason", reason)
                    .log("link rejected");
        }
    }

    /// Reports that this process runs on a copy, as the reason for all missing links.
    void runsOnCopy(int reportedBy) {
        String reason =
                "this data directory is a copy: member "
                        + reportedBy
                        + " was linked with the original while this process ran. This process"
                        + " keeps its data and connects to nobody until it is restarted. To start a"
                        + " new ensemble from copies, stop it, give zoo.cfg new addresses and a new"
                        + " ensembleId, and run: ensemble clone";
        LOG.error(reason);
        runsOnCopy = true;
    }

    /// Handles an error on a connection, whether caused by the network, the other side or this
    /// member.
    void connectionFailed(LinkConnection connection, int peer, Throwable cause) {
        if (cause instanceof Error) {
            receiver.failed(cause);
        } else if (cause instanceof IOException && connection.isUp()) {
            log(peer, "link broken: " + Transport.reason(cause));
        } else if (!(cause instanceof IOException)) {
            String text = cause.getMessage() == null ? cause.toString() : cause.getMessage();
            LOG.atWarn()
                    .addKeyValue("peer", peer)
                    .addKeyValue("reason", text)
                    .log("closing a connection between members after an invalid frame");
        }
    }

    void log(int peer, String text) {
        BACKGROUND_LOG.info(text, List.of(new KeyValuePair("peer", peer)));
    }
}
