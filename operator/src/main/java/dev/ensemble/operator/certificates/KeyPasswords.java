package dev.ensemble.operator.certificates;

import static java.nio.charset.StandardCharsets.UTF_8;

import org.jspecify.annotations.Nullable;

import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.Collection;
import java.util.HexFormat;
import java.util.Map;
import java.util.TreeMap;

import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/// Passwords of the members' private keys, one for each pod. They are derived from one seed, which
/// is kept in two Secrets: a running member cannot change its password, so the loss of one Secret
/// must not change them.
public final class KeyPasswords {
    /// Key of the seed in both Secrets. No pod has this name.
    public static final String SEED = "seed";

    private static final int SEED_BYTES = 32;
    private static final String ALGORITHM = "HmacSHA256";

    private final String seed;

    private KeyPasswords(String seed) {
        this.seed = seed;
    }

    /// Returns the passwords from a stored seed, or from a new one.
    ///
    /// @param stored the seed in each Secret, first the one that the pods mount; null where there
    ///   is none
    public static KeyPasswords of(@Nullable String... stored) {
        for (String each : stored) {
            if (each != null && !each.isEmpty()) {
                return new KeyPasswords(each);
            }
        }
        byte[] random = new byte[SEED_BYTES];
        new SecureRandom().nextBytes(random);
        return new KeyPasswords(HexFormat.of().formatHex(random));
    }

    /// Returns the password of a pod.
    String of(String pod) {
        try {
            Mac mac = Mac.getInstance(ALGORITHM);
            mac.init(new SecretKeySpec(seed.getBytes(UTF_8), ALGORITHM));
            return HexFormat.of().formatHex(mac.doFinal(pod.getBytes(UTF_8)));
        } catch (GeneralSecurityException e) {
            throw new AssertionError("every JDK has " + ALGORITHM, e);
        }
    }

    /// Returns the entries of the Secret that the pods mount.
    public Map<String, String> entries(Collection<String> pods) {
        Map<String, String> entries = new TreeMap<>();
        pods.forEach(pod -> entries.put(pod, of(pod)));
        entries.put(SEED, seed);
        return entries;
    }

    /// Returns the password of each private key, by file name.
    ///
    /// @param owners the pod that uses each key, by file name
    public Map<String, String> byFile(Map<String, String> owners) {
        Map<String, String> passwords = new TreeMap<>();
        owners.forEach((file, pod) -> passwords.put(file, of(pod)));
        return passwords;
    }

    /// Returns the entries of the CA's Secret, with the seed added.
    public Map<String, String> addTo(Map<String, String> ca) {
        Map<String, String> entries = new TreeMap<>(ca);
        entries.put(SEED, seed);
        return entries;
    }
}
