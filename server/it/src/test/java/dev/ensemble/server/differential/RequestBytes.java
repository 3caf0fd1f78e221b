package dev.ensemble.server.differential;

import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;

/// Builds the bytes of a request field by field, without the server's own code, which is under
/// test.
final class RequestBytes {
    private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    private final DataOutputStream out = new DataOutputStream(bytes);

    RequestBytes number(int value) {
        return write(() -> out.writeInt(value));
    }

    RequestBytes number(long value) {
        return write(() -> out.writeLong(value));
    }

    RequestBytes flag(boolean value) {
        return write(() -> out.writeBoolean(value));
    }

    RequestBytes buffer(byte[] value) {
        if (value == null) {
            return number(-1);
        }
        return number(value.length).raw(value);
    }

    RequestBytes text(String value) {
        return buffer(value == null ? null : value.getBytes(StandardCharsets.UTF_8));
    }

    RequestBytes texts(List<String> values) {
        if (values == null) {
            return number(-1);
        }
        number(values.size());
        values.forEach(this::text);
        return this;
    }

    RequestBytes raw(byte[] value) {
        return write(() -> out.write(value));
    }

    byte[] done() {
        return bytes.toByteArray();
    }

    private interface Writing {
        void write() throws IOException;
    }

    private RequestBytes write(Writing writing) {
        try {
            writing.write();
            return this;
        } catch (IOException e) {
            throw new UncheckedIOException(e); // cannot happen in memory
        }
    }
}
