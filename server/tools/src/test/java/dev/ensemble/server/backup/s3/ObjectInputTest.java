package dev.ensemble.server.backup.s3;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import org.junit.jupiter.api.Test;

import software.amazon.awssdk.core.ResponseInputStream;
import software.amazon.awssdk.http.AbortableInputStream;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;

import java.io.ByteArrayInputStream;
import java.io.IOException;

/// An object whose store stops responding in the middle of it.
final class ObjectInputTest {
    @Test
    void theErrorSaysOnceHowFarItWasRead() throws IOException {
        try (var in =
                new ObjectInput(
                        "s3://vault/log.1",
                        0,
                        (at, _) -> {
                            if (at > 0) {
                                throw new StoreUnavailableException(
                                        "no response", new IOException());
                            }
                            return new ResponseInputStream<>(
                                    GetObjectResponse.builder().contentLength(10L).build(),
                                    AbortableInputStream.create(
                                            new ByteArrayInputStream(new byte[4])));
                        })) {
            IOException failure = assertThrows(StoreUnavailableException.class, in::readAllBytes);
            assertEquals(
                    "s3://vault/log.1: the connection failed repeatedly at byte 4"
                            + " of 10: no response",
                    failure.getMessage());
        }
    }
}
