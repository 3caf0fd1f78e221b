package dev.ensemble.e2e.check;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;

/// One observation of a client; one line of JSON in the history.
///
/// Times are milliseconds since the start. Session ids and zxids are hexadecimal text, since JSON
/// numbers lose bits above 2^53.
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "kind")
@JsonSubTypes({
    @JsonSubTypes.Type(value = Entry.Connection.class, name = "connection"),
    @JsonSubTypes.Type(value = Entry.Acked.class, name = "acked"),
    @JsonSubTypes.Type(value = Entry.Failed.class, name = "failed"),
    @JsonSubTypes.Type(value = Entry.Settled.class, name = "settled"),
    @JsonSubTypes.Type(value = Entry.Created.class, name = "created"),
    @JsonSubTypes.Type(value = Entry.Armed.class, name = "armed"),
    @JsonSubTypes.Type(value = Entry.Fired.class, name = "fired"),
    @JsonSubTypes.Type(value = Entry.Ephemeral.class, name = "ephemeral"),
    @JsonSubTypes.Type(value = Entry.Stopping.class, name = "stopping"),
    @JsonSubTypes.Type(value = Entry.Final.class, name = "final"),
    @JsonSubTypes.Type(value = Entry.Finished.class, name = "finished"),
})
public sealed interface Entry {
    /// Returns the time of the observation in milliseconds since the start.
    long at();

    /// Returns the client's number; -1 for the reader of the final state.
    int client();

    /// The state of the connection changed.
    ///
    /// @param session session id at that time
    record Connection(long at, int client, String state, String session) implements Entry {}

    /// A write of `number` to the client's own znode was acknowledged.
    record Acked(long at, int client, long number, int version, long millis) implements Entry {}

    /// A request failed or got no reply.
    ///
    /// @param request kind of request, such as `write` or `watch`
    record Failed(long at, int client, String request, String code, long millis) implements Entry {}

    /// Content of the client's own znode, read after a write that got no reply.
    record Settled(long at, int client, long number, int version) implements Entry {}

    /// The creation of a persistent znode was acknowledged.
    record Created(long at, int client, String path) implements Entry {}

    /// A watch was set by a read that returned this version.
    ///
    /// @param watch number of the watch within this client
    record Armed(long at, int client, long watch, String path, int version) implements Entry {}

    /// A watch fired.
    record Fired(long at, int client, long watch, String type) implements Entry {}

    /// The client's ephemeral after its creation.
    record Ephemeral(long at, int client, String path, String owner, String czxid)
            implements Entry {}

    /// The client has stopped writing.
    record Stopping(long at, int client) implements Entry {}

    /// A znode in the final state, read after a `sync`.
    ///
    /// @param data content; the last written number for a client's own znode
    /// @param owner session that owns an ephemeral; `0x0` for a persistent znode
    record Final(
            long at, int client, String path, String data, int version, String owner, String czxid)
            implements Entry {}

    /// The history is complete. This is its last entry.
    record Finished(long at, int client) implements Entry {}
}
