package dev.ensemble.server.wire;

import dev.ensemble.server.model.Request;

import io.netty.buffer.ByteBuf;

import org.jspecify.annotations.Nullable;

import java.util.List;

/// Writes the bodies of requests; the reverse of [RequestReader].
public final class RequestWriter {
    /// Writes what ZooKeeper's Java client writes.
    static final RequestWriter CLIENT = new RequestWriter(Jute.Strings.CESU_8);

    /// Writes requests that are passed on to a ZooKeeper server.
    public static final RequestWriter FORWARDING = new RequestWriter(Jute.Strings.UTF_8);

    private final Jute.Strings strings;

    private RequestWriter(Jute.Strings strings) {
        this.strings = strings;
    }

    public static int type(Request request) {
        return switch (request) {
            case Request.Create create -> create.op().opcode();
            case Request.Delete _ -> OpCode.DELETE;
            case Request.SetData _ -> OpCode.SET_DATA;
            case Request.SetAcl _ -> OpCode.SET_ACL;
            case Request.Check _ -> OpCode.CHECK;
            case Request.Multi _ -> OpCode.MULTI;
            case Request.CloseSession _ -> OpCode.CLOSE_SESSION;
            case Request.Reconfig _ -> OpCode.RECONFIG;
            case Request.MalformedWrite(int type) -> type;
            case Request.Sync _ -> OpCode.SYNC;
            case Request.Exists _ -> OpCode.EXISTS;
            case Request.GetData _ -> OpCode.GET_DATA;
            case Request.GetAcl _ -> OpCode.GET_ACL;
            case Request.GetChildren get ->
                    get.withStat() ? OpCode.GET_CHILDREN2 : OpCode.GET_CHILDREN;
            case Request.GetAllChildrenNumber _ -> OpCode.GET_ALL_CHILDREN_NUMBER;
            case Request.GetEphemerals _ -> OpCode.GET_EPHEMERALS;
            case Request.MultiRead _ -> OpCode.MULTI_READ;
            case Request.SetWatches set ->
                    set.persistent() == null ? OpCode.SET_WATCHES : OpCode.SET_WATCHES2;
            case Request.AddWatch _ -> OpCode.ADD_WATCH;
            case Request.RemoveWatches _ -> OpCode.REMOVE_WATCHES;
            case Request.CheckWatches _ -> OpCode.CHECK_WATCHES;
            case Request.WhoAmI _ -> OpCode.WHO_AM_I;
            case Request.Ping _ -> OpCode.PING;
            case Request.MalformedRead(int type) -> type;
            case Request.Auth _ -> OpCode.AUTH;
            case Request.Sasl _ -> OpCode.SASL;
            case Request.Unknown(int type) -> type;
        };
    }

    public void write(ByteBuf out, Request request) {
        switch (request) {
            case Request.Create create -> writeCreate(out, create);
            case Request.Delete(var path, int version) -> writePath(out, path, version);
            case Request.SetData(var path, var data, int version) -> {
                strings.write(out, path);
                Jute.writeBuffer(out, data);
                out.writeInt(version);
            }
            case Request.SetAcl(var path, var acl, int version) -> {
                strings.write(out, path);
                strings.writeAcl(out, acl);
                out.writeInt(version);
            }
            case Request.Check(var path, int version) -> writePath(out, path, version);
            case Request.Multi(var parts) -> writeParts(out, parts);
            case Request.Reconfig(var joining, var leaving, var members, long config) -> {
                strings.write(out, joining);
                strings.write(out, leaving);
                strings.write(out, members);
                out.writeLong(config);
            }
            case Request.Sync(var path) -> strings.write(out, path);
            case Request.Exists(var path, boolean watch) -> writePath(out, path, watch);
            case Request.GetData(var path, boolean watch) -> writePath(out, path, watch);
            case Request.GetAcl(var path) -> strings.write(out, path);
            case Request.GetChildren(var path, boolean watch, boolean _) ->
                    writePath(out, path, watch);
            case Request.GetAllChildrenNumber(var path) -> strings.write(out, path);
            case Request.GetEphemerals(var prefix) -> strings.write(out, prefix);
            case Request.MultiRead(var parts) -> writeParts(out, parts);
            case Request.SetWatches set -> writeSetWatches(out, set);
            case Request.AddWatch(var path, int mode) -> writePath(out, path, mode);
            case Request.RemoveWatches(var path, int type) -> writePath(out, path, type);
            case Request.CheckWatches(var path, int type) -> writePath(out, path, type);
            case Request.Auth(int type, var scheme, var auth) -> {
                out.writeInt(type);
                strings.write(out, scheme);
                Jute.writeBuffer(out, auth);
            }
            case Request.Sasl(var token) -> Jute.writeBuffer(out, token);
            case Request.CloseSession _,
                    Request.WhoAmI _,
                    Request.Ping _,
                    Request.MalformedWrite _,
                    Request.MalformedRead _,
                    Request.Unknown _ -> {}
        }
    }

    private void writePath(ByteBuf out, @Nullable String path, int number) {
        strings.write(out, path);
        out.writeInt(number);
    }

    private void writePath(ByteBuf out, @Nullable String path, boolean watch) {
        strings.write(out, path);
        out.writeBoolean(watch);
    }

    private void writeCreate(ByteBuf out, Request.Create create) {
        strings.write(out, create.path());
        Jute.writeBuffer(out, create.data());
        strings.writeAcl(out, create.acl());
        out.writeInt(create.flags());
        if (create.op() == Request.CreateOp.TTL) {
            out.writeLong(create.ttl());
        }
    }

    private void writeParts(ByteBuf out, List<? extends Request> parts) {
        for (Request part : parts) {
            writePartHeader(out, type(part), false, -1);
            write(out, part);
        }
        writePartHeader(out, OpCode.ERROR, true, -1);
    }

    /// Writes the header of an operation or result in a multi, or the end marker.
    static void writePartHeader(ByteBuf out, int type, boolean end, int err) {
        out.writeInt(type);
        out.writeBoolean(end);
        out.writeInt(err);
    }

    private static void writeSetWatches(ByteBuf out, Request.SetWatches set) {
        out.writeLong(set.relativeZxid());
        Jute.writeStrings(out, set.data());
        Jute.writeStrings(out, set.exist());
        Jute.writeStrings(out, set.child());
        if (set.persistent() != null && set.recursive() != null) {
            Jute.writeStrings(out, set.persistent());
            Jute.writeStrings(out, set.recursive());
        }
    }
}
