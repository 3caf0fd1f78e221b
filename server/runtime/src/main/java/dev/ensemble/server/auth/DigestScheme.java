package dev.ensemble.server.auth;

import dev.ensemble.server.model.Id;

import org.jspecify.annotations.Nullable;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;
import java.util.List;
import java.util.Set;

/// The `digest` scheme: a client that knows `user:password` gets the identity `user:` followed by
/// the Base64-encoded hash.
public final class DigestScheme {
    private final String algorithm;
    private final SuperuserDigests superDigests;

    /// @param algorithm hash algorithm, `SHA1` by default
    /// @param superDigest `user:hash` of the superuser; null for none
    /// @throws IllegalArgumentException if the JVM does not support the algorithm
    public DigestScheme(String algorithm, @Nullable String superDigest) {
        this(algorithm, new SuperuserDigests(superDigest == null ? Set.of() : Set.of(superDigest)));
    }

    private DigestScheme(String algorithm, SuperuserDigests superDigests) {
        this.algorithm = algorithm;
        this.superDigests = superDigests;
        var _ = hasher(algorithm);
    }

    /// Returns the scheme with superusers that may change while the server runs.
    ///
    /// @param algorithm hash algorithm, `SHA1` by default
    /// @throws IllegalArgumentException if the JVM does not support the algorithm
    public static DigestScheme withSuperusers(String algorithm, SuperuserDigests superDigests) {
        return new DigestScheme(algorithm, superDigests);
    }

    /// Returns the identity `user:hash` for `user:password`.
    ///
    /// @throws IllegalArgumentException if the JVM does not support the algorithm
    public static String identityOf(String algorithm, byte[] auth) {
        String text = new String(auth, StandardCharsets.UTF_8);
        int colon = text.indexOf(':');
        String user = colon < 0 ? text : text.substring(0, colon);
        return user + ":" + Base64.getEncoder().encodeToString(hasher(algorithm).digest(auth));
    }

    List<Id> authenticate(byte[] auth) {
        Id id = new Id("digest", identityOf(algorithm, auth));
        return superDigests.contains(id.id()) ? List.of(id, new Id(Id.SUPER, "")) : List.of(id);
    }

    /// A valid id has one colon with text after it. Like ZooKeeper, this accepts any text as the
    /// hash, and extra trailing colons.
    static boolean isValid(String id) {
        int end = id.length();
        while (end > 0 && id.charAt(end - 1) == ':') {
            end--;
        }
        int colon = id.indexOf(':');
        return colon >= 0 && colon < end && id.lastIndexOf(':', end - 1) == colon;
    }

    private static MessageDigest hasher(String algorithm) {
        try {
            return MessageDigest.getInstance(algorithm);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalArgumentException(
                    "DigestAuthenticationProvider.digestAlg="
                            + algorithm
                            + ": this JVM does not support this hash algorithm. Use SHA1,"
                            + " SHA-256 or SHA3-256",
                    e);
        }
    }
}
