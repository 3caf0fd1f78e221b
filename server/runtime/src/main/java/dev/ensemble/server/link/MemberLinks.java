package dev.ensemble.server.link;

import dev.ensemble.server.zab.Event;
import dev.ensemble.server.zab.Message;
import dev.ensemble.server.zab.liveness.Liveness;

/// The member loop's view of the links to other members. Called by the thread that runs the turn.
public interface MemberLinks {
    /// Sends a message with the next [#flush]. It is dropped if the link has been replaced since
    /// the member loop last heard of it.
    void send(int to, long epoch, Message message);

    /// Like [#send], but the message may overtake queued messages that are not urgent.
    void sendUrgent(int to, long epoch, Message message);

    /// Writes the messages since the last call.
    void flush();

    /// Records that the member is handling this event. After [Event.LinkUp] its messages belong to
    /// the new link.
    void acknowledge(Event event);

    /// Closes the link, unless it has been replaced since the member loop last heard of it.
    void disconnect(int peer, String reason);

    /// Sets the current leader. A leader and its learners expect heartbeats from each other at
    /// short intervals.
    ///
    /// @param known myid of the leader, which may be this member; 0 for none
    void setLeader(int known);

    /// Sets the longest heartbeat interval that this member allows; 0 unless it is idle.
    void setIdleLimit(long nanos);

    /// Tells all linked members that the start counter of this member has changed since its hello.
    void announceStarts();

    /// Resumes reading from links, after [Links.Receiver#take] has returned false.
    void resume();

    /// Returns which members are heard and which are silent, and the pauses of this process.
    Liveness liveness();

    /// Returns whether a link thread calls [Links.Receiver#runDueTurn] on time.
    boolean hasTimer();
}
