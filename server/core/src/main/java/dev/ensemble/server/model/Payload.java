package dev.ensemble.server.model;

import org.jspecify.annotations.Nullable;

import java.util.Objects;

/// A transaction in its encoded form. The leader encodes it once; every member sends and stores the
/// same bytes.
///
/// Thread-safe.
public final class Payload {
    /// Encoding of transactions. The package `codec` implements it.
    public interface Codec {
        /// Returns the transaction with its encoded bytes.
        Payload encode(TxnHeader header, Txn txn);

        /// Returns the transaction that `bytes` encode.
        ///
        /// @throws IllegalArgumentException if they are not a valid transaction
        Payload decode(byte[] bytes);
    }

    private record Content(TxnHeader header, Txn txn) {}

    private final byte[] bytes;
    private final @Nullable Codec codec;

    /// Decoded content; null until it is needed. Two threads may decode at the same time and get
    /// equal content.
    private @Nullable Content content;

    /// True if the transaction is known not to be a [Txn.Configure]. Set by [#dropDecoded], so that
    /// [#configuration] need not decode it again.
    private boolean setsNoConfiguration;

    /// Creates a payload that always keeps its decoded content.
    ///
    /// @param bytes encoded form of `header` and `txn`; must never be changed
    public Payload(TxnHeader header, Txn txn, byte[] bytes) {
        this(bytes, null, new Content(header, txn));
    }

    /// Creates a payload whose decoded content can be dropped, see [#dropDecoded].
    ///
    /// @param bytes encoded form of `header` and `txn`; must never be changed
    /// @param codec for decoding the bytes again
    public Payload(TxnHeader header, Txn txn, byte[] bytes, Codec codec) {
        this(bytes, codec, new Content(header, txn));
    }

    private Payload(byte[] bytes, @Nullable Codec codec, @Nullable Content content) {
        this.bytes = bytes;
        this.codec = codec;
        this.content = content;
    }

    /// Returns a payload that is decoded on first use. Members that only store it or pass it on
    /// never decode it.
    ///
    /// @param bytes valid for `codec`; otherwise the first use throws the exception of
    ///   [Codec#decode]
    public static Payload undecoded(byte[] bytes, Codec codec) {
        return new Payload(bytes, codec, null);
    }

    public TxnHeader header() {
        return content().header;
    }

    public Txn txn() {
        return content().txn;
    }

    /// Returns the configuration that this transaction sets; null for any other transaction, which
    /// is not decoded again after [#dropDecoded].
    public @Nullable QuorumConfig configuration() {
        return !setsNoConfiguration && txn() instanceof Txn.Configure(QuorumConfig ensemble)
                ? ensemble
                : null;
    }

    /// Returns the encoded form; must not be changed.
    public byte[] bytes() {
        return bytes;
    }

    /// Drops the decoded content to save memory; the next use decodes it again. The leader keeps
    /// thousands of transactions for learners, and each object costs time in every garbage
    /// collection.
    public void dropDecoded() {
        Content known = content;
        if (codec != null && known != null) {
            setsNoConfiguration = !(known.txn instanceof Txn.Configure);
            content = null;
        }
    }

    /// Returns header and transaction, for debugging.
    @Override
    public String toString() {
        return header() + " " + txn();
    }

    private Content content() {
        Content known = content;
        if (known == null) {
            Payload decoded = Objects.requireNonNull(codec).decode(bytes);
            known = new Content(decoded.header(), decoded.txn());
            content = known;
        }
        return known;
    }
}
