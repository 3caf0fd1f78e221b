package dev.ensemble.server.auth.kerberos;

import org.jspecify.annotations.Nullable;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.StringJoiner;

/// The unencrypted parts of a client's first token (RFC 4121 section 4.1, RFC 4120 section 5.5.1).
/// They are unauthenticated, and serve only to select the key and to explain a failure.
///
/// @param service the principal that the ticket was issued for
/// @param keyVersion version of the service key that encrypts the ticket; 0 if the ticket omits it
/// @param authenticator the encrypted part that differs in each token
record ServiceTicket(String service, int encryptionType, int keyVersion, ByteBuffer authenticator) {
    private static final int INTEGER = 0x02;
    private static final int OCTET_STRING = 0x04;
    private static final int OBJECT_ID = 0x06;
    private static final int GENERAL_STRING = 0x1b;
    private static final int SEQUENCE = 0x30;
    private static final int GSS_TOKEN = 0x60;
    private static final int TICKET = 0x61;
    private static final int AP_REQ = 0x6e;
    private static final int FIELD = 0xa0;

    /// Returns null unless the token is a Kerberos AP-REQ in DER.
    static @Nullable ServiceTicket parse(byte[] token) {
        try {
            ByteBuffer content = next(ByteBuffer.wrap(token), GSS_TOKEN);
            var _ = next(content, OBJECT_ID);
            short _ = content.getShort(); // Token type.
            ByteBuffer request = next(next(content, AP_REQ), SEQUENCE);
            ByteBuffer ticket = next(field(request, 3, TICKET), SEQUENCE);
            ByteBuffer authenticator = field(field(request, 4, SEQUENCE), 2, OCTET_STRING);
            var service = new StringJoiner("/", "", "@" + text(field(ticket, 1, GENERAL_STRING)));
            ByteBuffer names = field(field(ticket, 2, SEQUENCE), 1, SEQUENCE);
            while (names.hasRemaining()) {
                service.add(text(next(names, GENERAL_STRING)));
            }
            ByteBuffer encrypted = field(ticket, 3, SEQUENCE);
            int type = number(field(encrypted, 0, INTEGER));
            boolean hasVersion =
                    Byte.toUnsignedInt(encrypted.get(encrypted.position())) == FIELD + 1;
            int version = hasVersion ? number(field(encrypted, 1, INTEGER)) : 0;
            return new ServiceTicket(service.toString(), type, version, authenticator);
        } catch (BufferUnderflowException
                | IndexOutOfBoundsException
                | IllegalArgumentException _) {
            return null;
        }
    }

    /// Skips to a numbered field of a sequence, and returns the content of its value.
    private static ByteBuffer field(ByteBuffer sequence, int number, int tag) {
        for (int earlier = 0; earlier < number; earlier++) {
            if (Byte.toUnsignedInt(sequence.get(sequence.position())) == FIELD + earlier) {
                var _ = next(sequence, FIELD + earlier);
            }
        }
        return next(next(sequence, FIELD + number), tag);
    }

    /// Consumes one value, and returns its content.
    private static ByteBuffer next(ByteBuffer in, int tag) {
        if (Byte.toUnsignedInt(in.get()) != tag) {
            throw new IllegalArgumentException("unexpected tag");
        }
        int length = Byte.toUnsignedInt(in.get());
        if (length >= 0x80) {
            length = number(take(in, length - 0x80));
        }
        return take(in, length);
    }

    private static ByteBuffer take(ByteBuffer in, int length) {
        ByteBuffer taken = in.slice(in.position(), length);
        in.position(in.position() + length);
        return taken;
    }

    private static int number(ByteBuffer in) {
        if (!in.hasRemaining() || in.remaining() > Integer.BYTES + 1) {
            throw new IllegalArgumentException("not a 32-bit number");
        }
        int number = 0;
        while (in.hasRemaining()) {
            number = number << Byte.SIZE | Byte.toUnsignedInt(in.get());
        }
        return number;
    }

    private static String text(ByteBuffer in) {
        return StandardCharsets.UTF_8.decode(in).toString();
    }
}
