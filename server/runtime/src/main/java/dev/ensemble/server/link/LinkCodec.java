package dev.ensemble.server.link;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Declaration;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.model.LogDamage;
import dev.ensemble.server.model.MemberIdentity;
import dev.ensemble.server.model.Payload;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.proto.PeerProto;
import dev.ensemble.server.proto.PeerProto.Frame;
import dev.ensemble.server.zab.Hello;
import dev.ensemble.server.zab.Message;
import dev.ensemble.server.zab.RecentLog;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/// Converts messages between members to and from Protobuf. `peer.proto` defines the format and
/// `docs/dev/protocol.md` explains it.
///
/// Immutable. Invalid input throws an [IllegalArgumentException] with the reason, and the caller
/// closes the connection.
public final class LinkCodec {
    /// The most common ACL, which a multi may have thousands of times.
    private static final PeerProto.AclList OPEN_ACL = newAcls(Acl.OPEN);

    private final Payload.Codec payloads;

    /// @param payloads codec for the transactions in proposals
    public LinkCodec(Payload.Codec payloads) {
        this.payloads = payloads;
    }

    public Frame encode(long incarnation, long epoch, Message message) {
        Frame.Builder frame = Frame.newBuilder().setIncarnation(incarnation).setEpoch(epoch);
        switch (message) {
            case Message.Notification m -> frame.setNotification(notification(m));
            case Message.FollowerInfo(long accepted, long attempt) ->
                    frame.setFollowerInfo(
                            PeerProto.FollowerInfo.newBuilder()
                                    .setAcceptedEpoch(accepted)
                                    .setAttempt(attempt));
            case Message.LeaderInfo(String ensemble, long attempt) ->
                    frame.setLeaderInfo(
                            PeerProto.LeaderInfo.newBuilder()
                                    .setEnsembleId(ensemble)
                                    .setAttempt(attempt));
            case Message.RepairEntries m -> frame.setRepairEntries(repairEntries(m));
            case Message.CopyRequest(long logEnd, List<Long> epochEnds) ->
                    frame.setCopyRequest(
                            PeerProto.CopyRequest.newBuilder()
                                    .setLogEnd(logEnd)
                                    .addAllEpochEnds(epochEnds));
            case Message.CopiedEntries m ->
                    frame.setCopiedEntries(
                            PeerProto.CopiedEntries.newBuilder()
                                    .setForLogEnd(m.forLogEnd())
                                    .setSource(logPosition(m.source()))
                                    .setRun(repairEntries(m.run())));
            case Message.AckEpoch m -> frame.setAckEpoch(ackEpoch(m));
            case Message.Diff() -> frame.setDiff(PeerProto.Diff.getDefaultInstance());
            case Message.Trunc(long zxid) ->
                    frame.setTrunc(PeerProto.Trunc.newBuilder().setZxid(zxid));
            case Message.Snap(long zxid) ->
                    frame.setSnap(PeerProto.Snap.newBuilder().setZxid(zxid));
            case Message.Proposal(long zxid, Payload payload) ->
                    frame.setProposal(proposal(zxid, payload));
            case Message.Commit(long zxid) ->
                    frame.setCommit(PeerProto.Commit.newBuilder().setZxid(zxid));
            case Message.NewLeader(long zxid) ->
                    frame.setNewLeader(PeerProto.NewLeader.newBuilder().setZxid(zxid));
            case Message.AckNewLeader() ->
                    frame.setAckNewLeader(PeerProto.AckNewLeader.getDefaultInstance());
            case Message.UpToDate(long committed) ->
                    frame.setUpToDate(PeerProto.UpToDate.newBuilder().setCommitted(committed));
            case Message.Ack(long zxid) -> frame.setAck(PeerProto.Ack.newBuilder().setZxid(zxid));
            case Message.Ping m ->
                    frame.setPing(
                            PeerProto.Ping.newBuilder()
                                    .setRound(m.heartbeat())
                                    .setCommitted(m.committed())
                                    .setSafeToStop(m.safeToStop())
                                    .addAllReasons(m.reasonsNotToStop())
                                    .setRest(m.pause())
                                    .setConfirmedSent(m.confirmedSentNanos()));
            case Message.Pong(long round, boolean full, long sentNanos) ->
                    frame.setPong(
                            PeerProto.Pong.newBuilder()
                                    .setRound(round)
                                    .setFull(full)
                                    .setSent(sentNanos));
            case Message.TransferLeadership(int successor, long lastZxid) ->
                    frame.setHandOver(
                            PeerProto.HandOver.newBuilder()
                                    .setSuccessor(successor)
                                    .setLastZxid(lastZxid));
            case Message.Rejected(String reason) ->
                    frame.setRejected(PeerProto.Rejected.newBuilder().setReason(reason));
            case Message.Forward m -> frame.setForward(forward(m));
            case Message.ForwardConnect m ->
                    frame.setForwardConnect(
                            PeerProto.ForwardConnect.newBuilder()
                                    .setSequence(m.sequence())
                                    .setSession(m.session())
                                    .setTimeoutMillis(m.timeoutMillis())
                                    .setPassword(wrap(m.password()))
                                    .setIsUpgrade(m.isUpgrade()));
            case Message.ConnectRejected(long sequence) ->
                    frame.setConnectRefused(
                            PeerProto.ConnectRefused.newBuilder().setSequence(sequence));
            case Message.SyncRequest(long sequence) ->
                    frame.setSyncRequest(PeerProto.SyncRequest.newBuilder().setSequence(sequence));
            case Message.TreeDigest(long zxid, long digest, boolean wrong, int version) ->
                    frame.setTreeDigest(
                            PeerProto.TreeDigest.newBuilder()
                                    .setZxid(zxid)
                                    .setDigest(digest)
                                    .setWrong(wrong)
                                    .setVersion(version));
            case Message.SyncReply(long sequence, long zxid) ->
                    frame.setSyncReply(
                            PeerProto.SyncReply.newBuilder().setSequence(sequence).setZxid(zxid));
            case Message.Touched(long[] sessions, long clientBytes) -> {
                PeerProto.Touched.Builder touched = PeerProto.Touched.newBuilder();
                for (long session : sessions) {
                    touched.addSessions(session);
                }
                frame.setTouched(touched.setClientBytes(clientBytes));
            }
        }
        return frame.build();
    }

    /// Returns the message in a frame; null for frames of the link itself, such as heartbeats.
    ///
    /// @throws IllegalArgumentException if the kind of message is unknown or a value is out of
    ///   range
    public @Nullable Message decode(Frame frame) {
        return switch (frame.getBodyCase()) {
            case HELLO,
                    ACCEPTED,
                    REFUSED,
                    ALIVE,
                    FETCH,
                    CHUNK,
                    CREDIT,
                    QUERY,
                    QUERY_REPLY,
                    RETURN_PROBE ->
                    null;
            case NOTIFICATION -> notification(frame.getNotification());
            case FOLLOWER_INFO ->
                    new Message.FollowerInfo(
                            epoch(frame.getFollowerInfo().getAcceptedEpoch()),
                            frame.getFollowerInfo().getAttempt());
            case LEADER_INFO ->
                    new Message.LeaderInfo(
                            frame.getLeaderInfo().getEnsembleId(),
                            frame.getLeaderInfo().getAttempt());
            case REPAIR_ENTRIES -> repairEntries(frame.getRepairEntries());
            case COPY_REQUEST ->
                    new Message.CopyRequest(
                            zxid(frame.getCopyRequest().getLogEnd()),
                            epochEnds(frame.getCopyRequest().getEpochEndsList()));
            case COPIED_ENTRIES ->
                    new Message.CopiedEntries(
                            zxid(frame.getCopiedEntries().getForLogEnd()),
                            logPosition(frame.getCopiedEntries().getSource()),
                            repairEntries(frame.getCopiedEntries().getRun()));
            case ACK_EPOCH -> ackEpoch(frame.getAckEpoch());
            case DIFF -> new Message.Diff();
            case TRUNC -> new Message.Trunc(zxid(frame.getTrunc().getZxid()));
            case SNAP -> new Message.Snap(zxid(frame.getSnap().getZxid()));
            case PROPOSAL -> proposal(frame.getProposal());
            case COMMIT -> new Message.Commit(zxid(frame.getCommit().getZxid()));
            case NEW_LEADER -> new Message.NewLeader(zxid(frame.getNewLeader().getZxid()));
            case ACK_NEW_LEADER -> new Message.AckNewLeader();
            case UP_TO_DATE -> new Message.UpToDate(zxid(frame.getUpToDate().getCommitted()));
            case ACK -> new Message.Ack(zxid(frame.getAck().getZxid()));
            case PING -> ping(frame.getPing());
            case PONG ->
                    new Message.Pong(
                            frame.getPong().getRound(),
                            frame.getPong().getFull(),
                            frame.getPong().getSent());
            case HAND_OVER ->
                    new Message.TransferLeadership(
                            myid(frame.getHandOver().getSuccessor()),
                            zxid(frame.getHandOver().getLastZxid()));
            case REJECTED -> new Message.Rejected(frame.getRejected().getReason());
            case FORWARD -> forward(frame.getForward());
            case FORWARD_CONNECT -> forwardConnect(frame.getForwardConnect());
            case CONNECT_REFUSED ->
                    new Message.ConnectRejected(frame.getConnectRefused().getSequence());
            case SYNC_REQUEST -> new Message.SyncRequest(frame.getSyncRequest().getSequence());
            case TREE_DIGEST ->
                    new Message.TreeDigest(
                            zxid(frame.getTreeDigest().getZxid()),
                            frame.getTreeDigest().getDigest(),
                            frame.getTreeDigest().getWrong(),
                            Math.max(1, frame.getTreeDigest().getVersion()));
            case SYNC_REPLY ->
                    new Message.SyncReply(
                            frame.getSyncReply().getSequence(),
                            zxid(frame.getSyncReply().getZxid()));
            case TOUCHED -> touched(frame.getTouched());
            case BODY_NOT_SET -> throw new IllegalArgumentException("a frame without a known body");
        };
    }

    /// Returns a placeholder for a client write that cannot be encoded. The leader rejects it, so
    /// that the rejection keeps its place in the session's order.
    static Message.Forward withoutContent(Message.Forward forward) {
        return withoutContent(forward.sequence(), forward.session(), forward.attachZxid());
    }

    /// Returns the same placeholder for a write that cannot be decoded.
    static Message.Forward withoutContent(PeerProto.Forward forward) {
        return withoutContent(forward.getSequence(), forward.getSession(), forward.getAttach());
    }

    private static Message.Forward withoutContent(long sequence, long session, long attachZxid) {
        return new Message.Forward(
                sequence, session, attachZxid, Request.MalformedWrite.INTERNAL_ERROR, List.of());
    }

    /// Returns the Protobuf form of a hello.
    ///
    /// @param to myid of the receiver; 0: unknown
    /// @param lastLink number of the last link to it; 0: none
    static PeerProto.Hello hello(Hello hello, int to, long lastLink) {
        return PeerProto.Hello.newBuilder()
                .setProtocol(hello.protocol())
                .setEnsembleId(hello.ensembleId())
                .setMyid(hello.myid())
                .setIncarnation(hello.incarnation())
                .setStarts(hello.starts())
                .setState(diskState(hello.state()))
                .setBootstrapRecord(hello.bootstrapRecord())
                .setMaxFrameBytes(hello.maxFrameBytes())
                .setTreeCapacityBytes(hello.capacity().treeBytes())
                .setWindowBytes(hello.capacity().windowBytes())
                .setDeclaredLayout(hello.declaration().layout())
                .putAllDeclaredHosts(hello.declaration().hosts())
                .setTo(to)
                .setLastLink(lastLink)
                .build();
    }

    static Hello hello(PeerProto.Hello hello) {
        return new Hello(
                hello.getProtocol(),
                hello.getEnsembleId(),
                hello.getMyid(),
                hello.getIncarnation(),
                hello.getStarts(),
                diskState(hello.getState()),
                hello.getBootstrapRecord(),
                checkedFrameBytes(hello.getMaxFrameBytes()),
                capacity(hello),
                new Declaration(hello.getDeclaredLayout(), hello.getDeclaredHostsMap()));
    }

    private static Hello.Capacity capacity(PeerProto.Hello hello) {
        require(
                hello.getTreeCapacityBytes() >= 0,
                "treeCapacityBytes",
                hello.getTreeCapacityBytes());
        require(hello.getWindowBytes() >= 0, "windowBytes", hello.getWindowBytes());
        return new Hello.Capacity(hello.getTreeCapacityBytes(), hello.getWindowBytes());
    }

    /// Returns the largest frame that a member accepts; 0 if its release does not report it. Every
    /// release accepts frames up to the size limit of a hello.
    private static int checkedFrameBytes(int said) {
        require(said == 0 || said >= LinkFrameDecoder.MAX_HELLO_BYTES, "maxFrameBytes", said);
        return said;
    }

    private static PeerProto.Notification notification(Message.Notification m) {
        var notification = PeerProto.Notification.newBuilder();
        if (m.repair() instanceof Message.RepairRequest(long logEnd, var damage)) {
            notification.getRepairBuilder().setLogEnd(logEnd);
            if (damage != null) {
                notification.getRepairBuilder().setDamage(damage(damage));
            }
        }
        if (m.reach() instanceof Message.Reach(var hears, var reaches, boolean draining, var log)) {
            notification
                    .getReachBuilder()
                    .addAllHears(hears)
                    .addAllReaches(reaches)
                    .setDraining(draining);
            if (log != null) {
                notification.getReachBuilder().setLog(logPosition(log));
            }
        }
        return notification
                .setState(
                        switch (m.state()) {
                            case LOOKING -> PeerProto.Notification.Office.LOOKING;
                            case FOLLOWING -> PeerProto.Notification.Office.FOLLOWING;
                            case PREPARING -> PeerProto.Notification.Office.PREPARING;
                            case LEADING -> PeerProto.Notification.Office.LEADING;
                        })
                .setLeader(m.leader())
                .setZxid(m.zxid())
                .setPeerEpoch(m.peerEpoch())
                .setRound(m.round())
                .setIdentity(diskState(m.diskState()))
                .putAllSeen(m.founders())
                .setCommitted(m.committed())
                .build();
    }

    private static Message notification(PeerProto.Notification m) {
        Message.State state =
                switch (m.getState()) {
                    case LOOKING -> Message.State.LOOKING;
                    case FOLLOWING -> Message.State.FOLLOWING;
                    case PREPARING -> Message.State.PREPARING;
                    case LEADING -> Message.State.LEADING;
                    case OFFICE_UNKNOWN, UNRECOGNIZED ->
                            throw new IllegalArgumentException(
                                    "unknown state " + m.getStateValue() + " in a notification");
                };
        int leader = m.getLeader();
        require(leader >= 0 && leader <= QuorumConfig.MAX_MYID, "leader", leader);
        Map<Integer, Long> seen = new HashMap<>();
        m.getSeenMap().forEach((id, incarnation) -> seen.put(myid(id), incarnation));
        return new Message.Notification(
                state,
                leader,
                zxid(m.getZxid()),
                epoch(m.getPeerEpoch()),
                m.getRound(),
                diskState(m.getIdentity()),
                Map.copyOf(seen),
                zxid(m.getCommitted()),
                m.hasRepair() ? repairRequest(m.getRepair()) : null,
                m.hasReach() ? reach(m.getReach()) : null);
    }

    private static Message.Reach reach(PeerProto.Reach m) {
        m.getHearsList().forEach(LinkCodec::myid);
        m.getReachesList().forEach(LinkCodec::myid);
        return new Message.Reach(
                Set.copyOf(m.getHearsList()),
                Set.copyOf(m.getReachesList()),
                m.getDraining(),
                m.hasLog() ? logPosition(m.getLog()) : null);
    }

    private static PeerProto.LogPosition logPosition(Message.LogPosition log) {
        return PeerProto.LogPosition.newBuilder().setEpoch(log.epoch()).setZxid(log.zxid()).build();
    }

    private static Message.LogPosition logPosition(PeerProto.LogPosition m) {
        return new Message.LogPosition(epoch(m.getEpoch()), zxid(m.getZxid()));
    }

    private static Message.RepairRequest repairRequest(PeerProto.RepairRequest m) {
        return new Message.RepairRequest(
                zxid(m.getLogEnd()), m.hasDamage() ? damage(m.getDamage()) : null);
    }

    private static PeerProto.RepairEntries.Builder repairEntries(Message.RepairEntries m) {
        var run =
                PeerProto.RepairEntries.newBuilder()
                        .setPreviousZxid(m.previousZxid())
                        .setCommitted(m.committed());
        m.entries().forEach(entry -> run.addEntries(proposal(entry.zxid(), entry.payload())));
        return run;
    }

    private Message.RepairEntries repairEntries(PeerProto.RepairEntries m) {
        return new Message.RepairEntries(
                zxid(m.getPreviousZxid()),
                m.getEntriesList().stream()
                        .map(this::proposal)
                        .map(entry -> new RecentLog.Entry(entry.zxid(), entry.payload()))
                        .toList(),
                zxid(m.getCommitted()));
    }

    private static PeerProto.LogDamage damage(LogDamage damage) {
        return PeerProto.LogDamage.newBuilder()
                .setEpoch(damage.epoch())
                .setProvenZxid(damage.provenZxid())
                .setOpenEnded(damage.isOpenEnded())
                .build();
    }

    private static LogDamage damage(PeerProto.LogDamage m) {
        return new LogDamage(epoch(m.getEpoch()), zxid(m.getProvenZxid()), m.getOpenEnded());
    }

    private static PeerProto.AckEpoch.Builder ackEpoch(Message.AckEpoch m) {
        var ack =
                PeerProto.AckEpoch.newBuilder()
                        .setCurrentEpoch(m.currentEpoch())
                        .setLastZxid(m.lastZxid())
                        .addAllEpochEnds(m.epochEnds());
        LogDamage damage = m.damage();
        return damage == null
                ? ack.setPromised(m.promised())
                : ack.setPromisedWithDamage(m.promised()).setDamage(damage(damage));
    }

    private static List<Long> epochEnds(List<Long> ends) {
        require(
                ends.size() <= Message.AckEpoch.MAX_EPOCH_ENDS,
                "number of epoch ends",
                ends.size());
        ends.forEach(LinkCodec::zxid);
        return List.copyOf(ends);
    }

    private static Message ackEpoch(PeerProto.AckEpoch m) {
        return new Message.AckEpoch(
                m.hasDamage() ? m.getPromisedWithDamage() : m.getPromised(),
                epoch(m.getCurrentEpoch()),
                zxid(m.getLastZxid()),
                epochEnds(m.getEpochEndsList()),
                m.hasDamage() ? damage(m.getDamage()) : null);
    }

    private static PeerProto.Proposal.Builder proposal(long zxid, Payload payload) {
        return PeerProto.Proposal.newBuilder().setZxid(zxid).setPayload(wrap(payload.bytes()));
    }

    private Message.Proposal proposal(PeerProto.Proposal m) {
        return new Message.Proposal(
                zxid(m.getZxid()), payloads.decode(m.getPayload().toByteArray()));
    }

    private static Message ping(PeerProto.Ping m) {
        return new Message.Ping(
                m.getRound(),
                zxid(m.getCommitted()),
                m.getSafeToStop(),
                List.copyOf(m.getReasonsList()),
                m.getRest(),
                m.getConfirmedSent());
    }

    private static PeerProto.Forward forward(Message.Forward m) {
        PeerProto.Forward.Builder forward =
                PeerProto.Forward.newBuilder()
                        .setSequence(m.sequence())
                        .setSession(m.session())
                        .setAttach(m.attachZxid())
                        .setRequest(write(m.request()));
        m.identities().forEach(id -> forward.addIdentities(id(id)));
        return forward.build();
    }

    private static Message forward(PeerProto.Forward m) {
        List<Id> identities = new ArrayList<>(m.getIdentitiesCount());
        m.getIdentitiesList().forEach(id -> identities.add(id(id)));
        return new Message.Forward(
                m.getSequence(),
                m.getSession(),
                m.getAttach(),
                write(m.getRequest()),
                List.copyOf(identities));
    }

    private static Message forwardConnect(PeerProto.ForwardConnect m) {
        return new Message.ForwardConnect(
                m.getSequence(),
                m.getSession(),
                m.getTimeoutMillis(),
                m.getPassword().toByteArray(),
                m.getIsUpgrade());
    }

    private static Message touched(PeerProto.Touched m) {
        long[] sessions = new long[m.getSessionsCount()];
        for (int i = 0; i < sessions.length; i++) {
            sessions[i] = m.getSessions(i);
        }
        return new Message.Touched(sessions, m.getClientBytes());
    }

    private static PeerProto.Write write(Request.Write request) {
        PeerProto.Write.Builder write = PeerProto.Write.newBuilder();
        switch (request) {
            case Request.Create r -> write.setCreate(create(r));
            case Request.Delete(String path, int version) -> {
                PeerProto.DeleteWrite.Builder b =
                        PeerProto.DeleteWrite.newBuilder().setVersion(version);
                ifPresent(path, b::setPath);
                write.setDelete(b);
            }
            case Request.SetData(String path, byte[] data, int version) -> {
                PeerProto.SetDataWrite.Builder b =
                        PeerProto.SetDataWrite.newBuilder().setVersion(version);
                ifPresent(path, b::setPath);
                ifPresent(data, bytes -> b.setData(wrap(bytes)));
                write.setSetData(b);
            }
            case Request.SetAcl(String path, List<Acl> acl, int version) -> {
                PeerProto.SetAclWrite.Builder b =
                        PeerProto.SetAclWrite.newBuilder().setVersion(version);
                ifPresent(path, b::setPath);
                ifPresent(acl, entries -> b.setAcl(acls(entries)));
                write.setSetAcl(b);
            }
            case Request.Check(String path, int version) -> {
                PeerProto.CheckWrite.Builder b =
                        PeerProto.CheckWrite.newBuilder().setVersion(version);
                ifPresent(path, b::setPath);
                write.setCheck(b);
            }
            case Request.Multi(List<Request.Write> parts) -> {
                PeerProto.MultiWrite.Builder b = PeerProto.MultiWrite.newBuilder();
                parts.forEach(part -> b.addParts(write(part)));
                write.setMulti(b);
            }
            case Request.CloseSession() ->
                    write.setCloseSession(PeerProto.CloseSessionWrite.getDefaultInstance());
            case Request.Reconfig r -> {
                PeerProto.ReconfigWrite.Builder b =
                        PeerProto.ReconfigWrite.newBuilder().setExpectedVersion(r.curConfigId());
                ifPresent(r.joiningServers(), b::setJoining);
                ifPresent(r.leavingServers(), b::setLeaving);
                ifPresent(r.newMembers(), b::setNewMembers);
                write.setReconfig(b);
            }
            case Request.MalformedWrite(int type) ->
                    write.setMalformed(PeerProto.MalformedWrite.newBuilder().setType(type));
        }
        return write.build();
    }

    private static PeerProto.CreateWrite create(Request.Create r) {
        PeerProto.CreateWrite.Builder b =
                PeerProto.CreateWrite.newBuilder()
                        .setOp(r.op().opcode())
                        .setFlags(r.flags())
                        .setTtl(r.ttl());
        ifPresent(r.path(), b::setPath);
        ifPresent(r.data(), bytes -> b.setData(wrap(bytes)));
        ifPresent(r.acl(), entries -> b.setAcl(acls(entries)));
        return b.build();
    }

    private static Request.Write write(PeerProto.Write write) {
        return switch (write.getKindCase()) {
            case CREATE -> create(write.getCreate());
            case DELETE -> {
                PeerProto.DeleteWrite w = write.getDelete();
                yield new Request.Delete(w.hasPath() ? w.getPath() : null, w.getVersion());
            }
            case SET_DATA -> {
                PeerProto.SetDataWrite w = write.getSetData();
                yield new Request.SetData(
                        w.hasPath() ? w.getPath() : null,
                        w.hasData() ? w.getData().toByteArray() : null,
                        w.getVersion());
            }
            case SET_ACL -> {
                PeerProto.SetAclWrite w = write.getSetAcl();
                yield new Request.SetAcl(
                        w.hasPath() ? w.getPath() : null,
                        w.hasAcl() ? acls(w.getAcl()) : null,
                        w.getVersion());
            }
            case CHECK -> {
                PeerProto.CheckWrite w = write.getCheck();
                yield new Request.Check(w.hasPath() ? w.getPath() : null, w.getVersion());
            }
            case MULTI -> {
                List<Request.Write> parts = new ArrayList<>(write.getMulti().getPartsCount());
                write.getMulti().getPartsList().forEach(part -> parts.add(write(part)));
                yield new Request.Multi(List.copyOf(parts));
            }
            case CLOSE_SESSION -> new Request.CloseSession();
            case RECONFIG -> {
                PeerProto.ReconfigWrite w = write.getReconfig();
                yield new Request.Reconfig(
                        w.hasJoining() ? w.getJoining() : null,
                        w.hasLeaving() ? w.getLeaving() : null,
                        w.hasNewMembers() ? w.getNewMembers() : null,
                        w.getExpectedVersion());
            }
            case MALFORMED -> new Request.MalformedWrite(write.getMalformed().getType());
            case KIND_NOT_SET -> throw new IllegalArgumentException("an unknown kind of write");
        };
    }

    private static Request.Write create(PeerProto.CreateWrite w) {
        return new Request.Create(
                createOp(w.getOp()),
                w.hasPath() ? w.getPath() : null,
                w.hasData() ? w.getData().toByteArray() : null,
                w.hasAcl() ? acls(w.getAcl()) : null,
                w.getFlags(),
                w.getTtl());
    }

    private static Request.CreateOp createOp(int type) {
        for (Request.CreateOp op : Request.CreateOp.values()) {
            if (op.opcode() == type) {
                return op;
            }
        }
        throw new IllegalArgumentException("a create with opcode " + type);
    }

    private static PeerProto.AclList acls(List<Acl> acl) {
        return acl.equals(Acl.OPEN) ? OPEN_ACL : newAcls(acl);
    }

    private static PeerProto.AclList newAcls(List<Acl> acl) {
        PeerProto.AclList.Builder list = PeerProto.AclList.newBuilder();
        acl.forEach(entry -> list.addEntries(acl(entry)));
        return list.build();
    }

    private static List<Acl> acls(PeerProto.AclList list) {
        List<Acl> acl = new ArrayList<>(list.getEntriesCount());
        list.getEntriesList().forEach(entry -> acl.add(acl(entry)));
        return List.copyOf(acl);
    }

    static PeerProto.Acl acl(Acl acl) {
        return PeerProto.Acl.newBuilder().setPerms(acl.perms()).setId(id(acl.id())).build();
    }

    static Acl acl(PeerProto.Acl acl) {
        return new Acl(acl.getPerms(), id(acl.getId()));
    }

    private static PeerProto.Id id(Id id) {
        return PeerProto.Id.newBuilder().setScheme(id.scheme()).setId(id.id()).build();
    }

    private static Id id(PeerProto.Id id) {
        return new Id(id.getScheme(), id.getId());
    }

    private static PeerProto.DiskState diskState(MemberIdentity.State state) {
        return switch (state) {
            case BLANK -> PeerProto.DiskState.BLANK;
            case FORMING -> PeerProto.DiskState.FORMING;
            case MEMBER -> PeerProto.DiskState.MEMBER;
        };
    }

    private static MemberIdentity.State diskState(PeerProto.DiskState state) {
        return switch (state) {
            case BLANK -> MemberIdentity.State.BLANK;
            case FORMING -> MemberIdentity.State.FORMING;
            case MEMBER -> MemberIdentity.State.MEMBER;
            case DISK_STATE_UNKNOWN, UNRECOGNIZED ->
                    throw new IllegalArgumentException("unknown state of a disk");
        };
    }

    /// Wraps the array without a copy: it is never changed.
    static ByteString wrap(byte[] bytes) {
        return UnsafeByteOperations.unsafeWrap(bytes);
    }

    static <T> void ifPresent(@Nullable T value, Consumer<T> set) {
        if (value != null) {
            set.accept(value);
        }
    }

    static int myid(int value) {
        require(value >= 1 && value <= QuorumConfig.MAX_MYID, "myid", value);
        return value;
    }

    static long zxid(long value) {
        require(value >= 0, "zxid", value);
        return value;
    }

    static long epoch(long value) {
        require(value >= 0 && value <= Integer.MAX_VALUE, "epoch", value);
        return value;
    }

    private static void require(boolean holds, String what, long value) {
        if (!holds) {
            throw new IllegalArgumentException(what + " " + value + " is out of range");
        }
    }
}
