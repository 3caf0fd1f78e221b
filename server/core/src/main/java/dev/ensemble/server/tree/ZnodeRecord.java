package dev.ensemble.server.tree;

import dev.ensemble.server.model.Stat;

import org.jspecify.annotations.Nullable;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/// Reads and writes the record of a znode: everything except its children, packed into one
/// `byte[]`. A znode that never had children consists of its record only.
///
/// One object each for znode, name and data would take twice the memory. A record must not be
/// changed after it was created. Its layout, in bytes:
///
/// - flags 1
/// - length of the name 2, or 4 with [#LONG_NAME]
/// - name
/// - czxid 8, ctime 8, ACL id 4
/// - with [#CHANGED]: mzxid 8, mtime 8, version 4
/// - with [#HAS_OWNER]: owner 8
/// - with [#HAS_ACL_VERSION]: aversion 4
/// - data, up to the end
public final class ZnodeRecord {
    private static final int LONG_NAME = 1;

    /// The znode was changed after its creation, so mzxid, mtime and version are stored.
    private static final int CHANGED = 2;

    private static final int HAS_OWNER = 4;
    private static final int HAS_ACL_VERSION = 8;
    private static final int NULL_DATA = 16;

    private static final int LONGEST_SHORT_NAME = 0xffff;
    private static final int FIXED_BYTES = 8 + 8 + 4;

    /// Length of the fields that come with [#CHANGED].
    static final int CHANGED_BYTES = 8 + 8 + 4;

    private static final VarHandle LONG =
            MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);
    private static final VarHandle INT =
            MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);

    private ZnodeRecord() {}

    /// Returns a record with these values.
    ///
    /// @param path array that holds the name at `[from, to)`
    static byte[] of(
            byte[] path,
            int from,
            int to,
            long czxid,
            long ctime,
            int acl,
            long mzxid,
            long mtime,
            int version,
            long owner,
            int aversion,
            byte @Nullable [] data) {
        int length = to - from;
        boolean longName = length > LONGEST_SHORT_NAME;
        boolean changed = mzxid != czxid || mtime != ctime || version != 0;
        long size = lengthAsCreated(length, owner, data == null ? 0 : data.length);
        size += (changed ? CHANGED_BYTES : 0) + (aversion != 0 ? 4 : 0);
        byte[] record = new byte[Math.toIntExact(size)];
        record[0] =
                (byte)
                        ((longName ? LONG_NAME : 0)
                                | (changed ? CHANGED : 0)
                                | (owner != 0 ? HAS_OWNER : 0)
                                | (aversion != 0 ? HAS_ACL_VERSION : 0)
                                | (data == null ? NULL_DATA : 0));
        int at = putName(record, path, from, length);
        LONG.set(record, at, czxid);
        LONG.set(record, at + 8, ctime);
        INT.set(record, at + 16, acl);
        at += FIXED_BYTES;
        if (changed) {
            LONG.set(record, at, mzxid);
            LONG.set(record, at + 8, mtime);
            INT.set(record, at + 16, version);
            at += CHANGED_BYTES;
        }
        if (owner != 0) {
            LONG.set(record, at, owner);
            at += 8;
        }
        if (aversion != 0) {
            INT.set(record, at, aversion);
            at += 4;
        }
        if (data != null) {
            System.arraycopy(data, 0, record, at, data.length);
        }
        return record;
    }

    /// Returns a record with only a name, as an element of a set of names.
    static byte[] ofName(byte[] name) {
        boolean longName = name.length > LONGEST_SHORT_NAME;
        byte[] record = new byte[1 + (longName ? 4 : 2) + name.length];
        record[0] = (byte) (longName ? LONG_NAME : 0);
        putName(record, name, 0, name.length);
        return record;
    }

    private static int putName(byte[] record, byte[] path, int from, int length) {
        int at = 3;
        if ((record[0] & LONG_NAME) != 0) {
            INT.set(record, 1, length);
            at = 5;
        } else {
            record[1] = (byte) (length >>> 8);
            record[2] = (byte) length;
        }
        System.arraycopy(path, from, record, at, length);
        return at + length;
    }

    static byte[] withData(
            byte[] record,
            byte @Nullable [] data,
            int version,
            long mzxid,
            long mtime,
            int acl,
            int aversion) {
        return of(
                record,
                nameStart(record),
                nameEnd(record),
                czxid(record),
                ctime(record),
                acl,
                mzxid,
                mtime,
                version,
                owner(record),
                aversion,
                data);
    }

    static byte[] withAcl(byte[] record, int acl, int aversion) {
        return of(
                record,
                nameStart(record),
                nameEnd(record),
                czxid(record),
                ctime(record),
                acl,
                mzxid(record),
                mtime(record),
                version(record),
                owner(record),
                aversion,
                data(record));
    }

    static boolean isChanged(byte[] record) {
        return has(record, CHANGED);
    }

    /// Returns the length of a record without the fields that only a change adds.
    static int lengthAsCreated(byte[] record) {
        return record.length
                - (has(record, CHANGED) ? CHANGED_BYTES : 0)
                - (has(record, HAS_ACL_VERSION) ? Integer.BYTES : 0);
    }

    static long lengthAsCreated(int nameBytes, long owner, int dataBytes) {
        return (nameBytes > LONGEST_SHORT_NAME ? 5L : 3L)
                + nameBytes
                + FIXED_BYTES
                + (owner != 0 ? 8 : 0)
                + dataBytes;
    }

    static int nameStart(byte[] record) {
        return (record[0] & LONG_NAME) != 0 ? 5 : 3;
    }

    static int nameEnd(byte[] record) {
        return (record[0] & LONG_NAME) != 0
                ? 5 + (int) INT.get(record, 1)
                : 3 + (((record[1] & 0xff) << 8) | (record[2] & 0xff));
    }

    static String name(byte[] record) {
        int from = nameStart(record);
        return new String(record, from, nameEnd(record) - from, StandardCharsets.UTF_8);
    }

    static boolean hasName(byte[] record, byte[] path, int from, int to) {
        return Arrays.equals(record, nameStart(record), nameEnd(record), path, from, to);
    }

    static long czxid(byte[] record) {
        return (long) LONG.get(record, nameEnd(record));
    }

    static long ctime(byte[] record) {
        return (long) LONG.get(record, nameEnd(record) + 8);
    }

    /// Returns the ACL id in the record. [ParentZnode#aclId] returns the effective one.
    static int acl(byte[] record) {
        return (int) INT.get(record, nameEnd(record) + 16);
    }

    static long mzxid(byte[] record) {
        return has(record, CHANGED)
                ? (long) LONG.get(record, nameEnd(record) + FIXED_BYTES)
                : czxid(record);
    }

    static long mtime(byte[] record) {
        return has(record, CHANGED)
                ? (long) LONG.get(record, nameEnd(record) + FIXED_BYTES + 8)
                : ctime(record);
    }

    public static int version(byte[] record) {
        return has(record, CHANGED) ? (int) INT.get(record, nameEnd(record) + FIXED_BYTES + 16) : 0;
    }

    /// Returns the owner as stored, see [Owner].
    public static long owner(byte[] record) {
        return has(record, HAS_OWNER) ? (long) LONG.get(record, ownerStart(record)) : 0;
    }

    public static int aversion(byte[] record) {
        return has(record, HAS_ACL_VERSION)
                ? (int) INT.get(record, ownerStart(record) + (has(record, HAS_OWNER) ? 8 : 0))
                : 0;
    }

    /// Returns the index of the first byte of the data, which ends with the record.
    public static int dataStart(byte[] record) {
        return ownerStart(record)
                + (has(record, HAS_OWNER) ? 8 : 0)
                + (has(record, HAS_ACL_VERSION) ? 4 : 0);
    }

    public static boolean isDataNull(byte[] record) {
        return has(record, NULL_DATA);
    }

    public static int dataLength(byte[] record) {
        return record.length - dataStart(record);
    }

    /// Returns a copy of the data.
    static byte @Nullable [] data(byte[] record) {
        return isDataNull(record)
                ? null
                : Arrays.copyOfRange(record, dataStart(record), record.length);
    }

    /// Returns the Stat of a znode with this record.
    ///
    /// @param created number of children ever created, see [ParentZnode#childrenCreated]
    static Stat stat(byte[] record, int aversion, int created, int children, long pzxid) {
        long owner = owner(record);
        return new Stat(
                czxid(record),
                mzxid(record),
                ctime(record),
                mtime(record),
                version(record),
                2 * created - children,
                aversion,
                Owner.isSession(owner) ? owner : 0,
                dataLength(record),
                children,
                pzxid);
    }

    private static int ownerStart(byte[] record) {
        return nameEnd(record) + FIXED_BYTES + (has(record, CHANGED) ? CHANGED_BYTES : 0);
    }

    private static boolean has(byte[] record, int flag) {
        return (record[0] & flag) != 0;
    }
}
