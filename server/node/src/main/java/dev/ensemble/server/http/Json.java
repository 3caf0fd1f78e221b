package dev.ensemble.server.http;

import com.fasterxml.jackson.jr.ob.JSON;

import java.io.IOException;
import java.io.UncheckedIOException;

/// Converts records to and from JSON. Unknown fields are ignored, so that a later release can add
/// some.
///
/// The name of a boolean component must not begin with `is`: Jackson would write it without the
/// prefix and not read it back.
public final class Json {
    private static final JSON CODEC =
            JSON.std
                    .with(JSON.Feature.WRITE_NULL_PROPERTIES)
                    .with(JSON.Feature.WRITE_RECORD_FIELDS_IN_DECLARATION_ORDER);

    private static final JSON INDENTED = CODEC.with(JSON.Feature.PRETTY_PRINT_OUTPUT);

    private Json() {}

    public static String compact(Object value) {
        return write(CODEC, value);
    }

    public static String indented(Object value) {
        return write(INDENTED, value);
    }

    private static String write(JSON writer, Object value) {
        try {
            return writer.asString(value);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public static <T> T parse(Class<T> type, String json) throws IOException {
        return CODEC.beanFrom(type, json);
    }
}
