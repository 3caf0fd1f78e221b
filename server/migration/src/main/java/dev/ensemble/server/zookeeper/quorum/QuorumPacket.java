package dev.ensemble.server.zookeeper.quorum;

import dev.ensemble.server.model.Id;
import dev.ensemble.server.wire.Jute;
import dev.ensemble.server.zookeeper.files.JuteReader;

import io.netty.buffer.ByteBuf;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.OutputStream;
import java.util.List;

/// A message between ZooKeeper's leader and an observer (`QuorumPacket`). A snapshot follows a
/// [#SNAP] packet on the same stream, outside of any packet.
///
/// @param zxid of the transaction, or of the beginning of an epoch
/// @param identities of the client, for a forwarded request only
record QuorumPacket(int type, long zxid, byte @Nullable [] data, @Nullable List<Id> identities) {
    static final int REQUEST = 1;
    static final int PROPOSAL = 2;
    static final int ACK = 3;
    static final int COMMIT = 4;
    static final int PING = 5;
    static final int REVALIDATE = 6;
    static final int SYNC = 7;
    static final int INFORM = 8;
    static final int COMMIT_AND_ACTIVATE = 9;
    static final int NEWLEADER = 10;
    static final int FOLLOWERINFO = 11;
    static final int UPTODATE = 12;
    static final int DIFF = 13;
    static final int TRUNC = 14;
    static final int SNAP = 15;
    static final int OBSERVERINFO = 16;
    static final int LEADERINFO = 17;
    static final int ACKEPOCH = 18;
    static final int INFORM_AND_ACTIVATE = 19;

    private static final int NULL = -1;

    QuorumPacket(int type, long zxid, byte @Nullable [] data) {
        this(type, zxid, data, null);
    }

    static QuorumPacket read(JuteReader in) throws IOException {
        int type = in.readInt();
        long zxid = in.readLong();
        byte[] data = in.readBuffer();
        int identities = in.readInt();
        for (int i = 0; i < identities; i++) {
            String _ = in.readText();
            String _ = in.readText();
        }
        return new QuorumPacket(type, zxid, data);
    }

    void write(OutputStream out) throws IOException {
        out.write(Jute.bytes(this::encode));
    }

    private void encode(ByteBuf out) {
        out.writeInt(type);
        out.writeLong(zxid);
        Jute.writeBuffer(out, data);
        if (identities == null) {
            out.writeInt(NULL);
        } else {
            out.writeInt(identities.size());
            for (Id each : identities) {
                Jute.Strings.UTF_8.writeId(out, each);
            }
        }
    }
}
