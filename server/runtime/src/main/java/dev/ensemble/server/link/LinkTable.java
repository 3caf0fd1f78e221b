package dev.ensemble.server.link;

import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.proto.PeerProto;
import dev.ensemble.server.proto.PeerProto.Frame;
import dev.ensemble.server.zab.Event;
import dev.ensemble.server.zab.Hello;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;

/// Decides which connection is the link to each member, and reports links and their messages to the
/// member loop in order.
///
/// Start with [#helloChecked] and [#linkUp]: two members may dial each other at once, and the
/// member with the larger myid decides. `docs/dev/protocol.md` describes the handshake.
///
/// Owned by the link thread.
final class LinkTable {
    private final Links parts;
    private final Supplier<Hello> ownHello;
    private final Links.Receiver receiver;
    private final Map<Integer, Long> lastLinkNumbers = new HashMap<>();
    private final Map<Integer, LinkConnection> links = new HashMap<>();
    private final Set<LinkConnection> connections = new HashSet<>();
    private final int[] linkGenerations = new int[QuorumConfig.MAX_MYID + 1];
    private List<Event> receivedEvents = new ArrayList<>();
    private boolean reading = true;

    /// Number for the next link. It is seeded from the clock, so that the numbers of an earlier
    /// process are not reused.
    private long nextLinkNumber = System.nanoTime() | 1;

    LinkTable(Links parts, Supplier<Hello> ownHello, Links.Receiver receiver) {
        this.parts = parts;
        this.ownHello = ownHello;
        this.receiver = receiver;
    }

    /// Returns the link to a member; null if there is none.
    @Nullable LinkConnection link(int myid) {
        return links.get(myid);
    }

    boolean isLinked(int myid) {
        return links.containsKey(myid);
    }

    Collection<LinkConnection> links() {
        return links.values();
    }

    /// Returns the number of the last link to a member; 0 if there was none.
    long lastLinkNumber(int myid) {
        return lastLinkNumbers.getOrDefault(myid, 0L);
    }

    void connectionOpened(LinkConnection connection) {
        connections.add(connection);
    }

    void closeAll() {
        List.copyOf(connections).forEach(LinkConnection::close);
    }

    /// Both hellos are valid: the member with the larger myid decides whether this connection
    /// becomes the link.
    ///
    /// Example: members 1 and 3 dial each other at once. Member 3 accepts one of the two
    /// connections and closes the other; member 1 waits for its decision.
    void helloChecked(LinkConnection connection) {
        Hello theirs = connection.hello();
        if (theirs.myid() > ownHello.get().myid()) {
            return;
        }
        LinkConnection present = links.get(theirs.myid());
        // A member dials only while it has no link. If it reports the current link as its last one,
        // that link is closed on its side, and this connection replaces it. Otherwise both sides
        // dialed at once, and the current link is kept.
        boolean wanted =
                present == null
                        || connection.start().number() > present.start().number()
                        || connection.lastLinkNumber() == present.linkNumber();
        if (!wanted) {
            connection.close();
            return;
        }
        long number = nextLinkNumber++;
        connection.send(
                Frame.newBuilder()
                        .setIncarnation(ownHello.get().incarnation())
                        .setAccepted(PeerProto.Accepted.newBuilder().setLink(number))
                        .build());
        linkUp(connection, number);
    }

    /// Makes this connection the link.
    ///
    /// @param number number of the link, chosen by the member with the larger myid
    void linkUp(LinkConnection connection, long number) {
        if (!connection.channel().isOpen()) {
            // The connection is already closed, and must not replace a working link.
            return;
        }
        Hello theirs = connection.hello();
        int myid = theirs.myid();
        LinkConnection old = links.get(myid);
        if (old != null && old.start().isOfOtherProcess(connection.start())) {
            // Both hellos were checked before either process was linked.
            connection.close();
            return;
        }
        links.put(myid, connection);
        if (old != null) {
            receivedEvents.add(new Event.LinkDown(myid));
            old.close();
        }
        parts.hellos().startChanged(connection);
        linkGenerations[myid]++;
        connection.becomeLink(number, linkGenerations[myid]);
        parts.outbound().linkUp(myid, connection);
        parts.heartbeats().linkUp(myid);
        lastLinkNumbers.put(myid, number);
        connection.setReading(reading);
        connection.watchLifeline();
        parts.problems().linkUp(ownHello.get(), theirs);
        receivedEvents.add(new Event.LinkUp(myid, theirs));
        deliver();
        PeerDialer dialer = parts.dialers().of(myid);
        if (dialer != null) {
            dialer.linkUp(connection.channel());
        }
    }

    void addEvent(Event event) {
        receivedEvents.add(event);
    }

    /// Passes the collected events to the receiver.
    void deliver() {
        if (receivedEvents.isEmpty()) {
            return;
        }
        List<Event> batch = receivedEvents;
        receivedEvents = new ArrayList<>();
        if (!receiver.take(batch) && reading) {
            setReading(false);
        }
    }

    void setReading(boolean on) {
        reading = on;

        links.values().forEach(link -> link.setReading(on));
    }

    /// Handles a closed connection. If it was the link, the receiver is notified and the member is
    /// dialed again.
    void connectionClosed(LinkConnection connection) {
        connections.remove(connection);
        int myid = connection.dialed();
        for (var link : links.entrySet()) {
            if (link.getValue() == connection) {
                myid = link.getKey();
            }
        }
        PeerDialer dialer = parts.dialers().of(myid);
        if (links.remove(myid, connection)) {
            parts.outbound().linkDown(myid);
            parts.heartbeats().linkDown(myid);
            parts.problems().linkDown(myid);
            receivedEvents.add(new Event.LinkDown(myid));
            deliver();
            if (dialer != null) {
                dialer.linkDown(connection.hasProcessEnded());
            }
        } else if (dialer != null) {
            dialer.connectionFailed(connection.channel());
        }
    }

    /// Another member knows a later start of this member's disk: the disk may have been restored
    /// from an older copy.
    void laterStartKnown(int peer, long laterStart) {
        if (laterStart >= ownHello.get().starts()) {
            receivedEvents.add(new Event.StaleDisk(peer, laterStart));
            deliver();
        }
    }

    int unidentifiedCount() {
        return connections.size() - links.size();
    }
}
