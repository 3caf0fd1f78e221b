package dev.ensemble.server.backup.s3;

import org.jspecify.annotations.Nullable;

import software.amazon.awssdk.core.ResponseInputStream;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;

/// The content of an object. If the connection breaks, reading resumes on a new one, after the last
/// byte received.
final class ObjectInput extends InputStream {
    /// Maximum number of consecutive reconnects that deliver no data.
    private static final int TRIES = 5;

    interface Request {
        /// Returns the content from this offset.
        ///
        /// @param version ETag that the object must have; null for any
        ResponseInputStream<GetObjectResponse> open(long at, @Nullable String version)
                throws IOException;
    }

    private final String object;
    private final Request request;
    private final @Nullable String version;
    private final long end;
    private ResponseInputStream<GetObjectResponse> in;
    private long at;
    private int failures;

    /// @param object its location, for error messages
    /// @param from number of bytes to skip
    ObjectInput(String object, long from, Request request) throws IOException {
        this.object = object;
        this.request = request;
        this.at = from;
        this.in = request.open(from, null);
        this.version = in.response().eTag();
        this.end = from + in.response().contentLength();
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] to, int offset, int length) throws IOException {
        if (length == 0) {
            return 0;
        }
        while (at < end) {
            Exception why;
            try {
                int read = in.read(to, offset, length);
                if (read > 0) {
                    at += read;
                    failures = 0;
                    return read;
                }
                why = new EOFException("the connection was closed");
            } catch (SdkException | IOException e) {
                why = e;
            }
            reconnect(why);
        }
        return -1;
    }

    /// @param why the failure of the current connection
    private void reconnect(Exception why) throws IOException {
        in.abort();
        Exception last = why;
        while (failures < TRIES) {
            failures++;
            try {
                in = request.open(at, version);
                return;
            } catch (StoreUnavailableException e) {
                last = e;
            }
        }
        throw new StoreUnavailableException(
                "%s: the connection failed repeatedly at byte %d of %d: %s"
                        .formatted(object, at, end, last.getMessage()),
                last);
    }

    /// Aborts the connection. Otherwise closing would first read the rest of the object.
    @Override
    public void close() throws IOException {
        if (at < end) {
            in.abort();
        }
        in.close();
    }
}
