package dev.ensemble.server.auth;

import io.netty.util.NetUtil;

import org.jspecify.annotations.Nullable;

/// Ids of the `ip` scheme: an address or a range such as `10.0.0.0/8`.
final class IpRange {
    private IpRange() {}

    static boolean isValid(String range) {
        byte[] address = address(range);
        return address != null && bits(range, address.length) >= 0;
    }

    /// Returns whether the range contains the address. An IPv4 range never contains an IPv6
    /// address, and vice versa.
    static boolean covers(String range, String address) {
        byte[] wanted = address(range);
        byte[] actual = parse(address);
        if (wanted == null || actual == null || wanted.length != actual.length) {
            return false;
        }
        int bits = bits(range, wanted.length);
        return bits >= 0 && sameStart(wanted, actual, bits);
    }

    private static boolean sameStart(byte[] one, byte[] other, int bits) {
        for (int i = 0; i < bits; i++) {
            int mask = 0x80 >> i % 8;
            if (((one[i / 8] ^ other[i / 8]) & mask) != 0) {
                return false;
            }
        }
        return true;
    }

    private static byte @Nullable [] address(String range) {
        int slash = range.indexOf('/');
        return parse(slash < 0 ? range : range.substring(0, slash));
    }

    /// Returns the prefix length in bits; -1 if it is invalid.
    private static int bits(String range, int addressBytes) {
        int slash = range.indexOf('/');
        if (slash < 0) {
            return addressBytes * 8;
        }
        try {
            int bits = Integer.parseInt(range.substring(slash + 1));
            return bits <= addressBytes * 8 ? Math.max(bits, -1) : -1;
        } catch (NumberFormatException e) {
            return -1;
        }
    }

    /// Rejects brackets, scope ids and IPv4 addresses embedded in IPv6 addresses, as ZooKeeper
    /// does.
    private static byte @Nullable [] parse(String text) {
        boolean six = text.indexOf(':') >= 0;
        if (text.indexOf('[') >= 0 || text.indexOf('%') >= 0 || (six && text.indexOf('.') >= 0)) {
            return null;
        }
        return six || NetUtil.isValidIpV4Address(text)
                ? NetUtil.createByteArrayFromIpAddressString(text)
                : null;
    }
}
