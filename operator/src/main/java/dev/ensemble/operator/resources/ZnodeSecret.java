package dev.ensemble.operator.resources;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.EnsembleStatus;
import dev.ensemble.operator.api.EnsembleZnode;
import dev.ensemble.operator.api.Labels;

import io.fabric8.kubernetes.api.model.OwnerReference;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.SecretBuilder;

import org.jspecify.annotations.Nullable;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/// The Secret by which an application connects to its znode: connect string, user and password.
public final class ZnodeSecret {
    private static final String USERNAME = "username";
    private static final String PASSWORD = "password";
    private static final String TLS_CONNECT_STRING = "tlsConnectString";
    private static final String CA = "ca.crt";

    /// Annotation: when the password became valid.
    private static final String SINCE = "ensemble.dev/password-since";

    /// Annotation: value of `spec.rotatedAt` for which the password was generated.
    private static final String ROTATED_AT = "ensemble.dev/rotated-at";

    private static final int PASSWORD_BYTES = 24;
    private static final SecureRandom RANDOM = new SecureRandom();

    private ZnodeSecret() {}

    /// A password with its history.
    ///
    /// @param since when it became the current one
    /// @param rotatedAt value of `spec.rotatedAt` for which it was generated; empty for none
    public record Password(String text, Instant since, String rotatedAt) {
        /// Returns a new random password.
        public static Password generate(Instant now, @Nullable String rotatedAt) {
            byte[] bytes = new byte[PASSWORD_BYTES];
            RANDOM.nextBytes(bytes);
            return new Password(
                    Base64.getUrlEncoder().withoutPadding().encodeToString(bytes),
                    now,
                    rotatedAt == null ? "" : rotatedAt);
        }

        /// Returns the password in a Secret; null if it has none.
        public static @Nullable Password in(@Nullable Secret secret) {
            String encoded =
                    secret == null || secret.getData() == null
                            ? null
                            : secret.getData().get(PASSWORD);
            if (secret == null || encoded == null || encoded.isEmpty()) {
                return null;
            }
            Map<String, String> annotations = secret.getMetadata().getAnnotations();
            Map<String, String> known = annotations == null ? Map.of() : annotations;
            return new Password(
                    new String(Base64.getDecoder().decode(encoded), UTF_8),
                    time(known.getOrDefault(SINCE, "")),
                    known.getOrDefault(ROTATED_AT, ""));
        }

        private static Instant time(String text) {
            try {
                return Instant.parse(text);
            } catch (DateTimeParseException _) {
                return Instant.EPOCH;
            }
        }
    }

    /// Returns whether a Secret has this resource as its owner, or is an orphan that the operator
    /// wrote for a resource of this name, as after a restore by Velero. An adopted one keeps its
    /// password.
    public static boolean belongsTo(Secret secret, EnsembleZnode resource) {
        if (secret.hasOwnerReferenceFor(resource.getMetadata().getUid())) {
            return true;
        }
        String user = Base64.getEncoder().encodeToString(user(resource).getBytes(UTF_8));
        return secret.getMetadata().getOwnerReferences().isEmpty()
                && Labels.MANAGER.equals(
                        secret.getMetadata().getLabels().get("app.kubernetes.io/managed-by"))
                && secret.getData().containsKey("chroot")
                && user.equals(secret.getData().getOrDefault(USERNAME, user));
    }

    /// Returns the user of an application in ACLs.
    public static String user(EnsembleZnode resource) {
        return resource.getMetadata().getNamespace() + "." + resource.getMetadata().getName();
    }

    /// Returns the digest of user and password, as ZooKeeper stores it in ACLs.
    ///
    /// @param algorithm value of `DigestAuthenticationProvider.digestAlg`
    /// @throws NoSuchAlgorithmException if this JVM does not support the algorithm
    public static String digest(String user, String password, String algorithm)
            throws NoSuchAlgorithmException {
        byte[] hash =
                MessageDigest.getInstance(algorithm)
                        .digest((user + ":" + password).getBytes(UTF_8));
        return user + ":" + Base64.getEncoder().encodeToString(hash);
    }

    /// Returns the Secret.
    ///
    /// @param path of the znode
    /// @param password null if the application has none
    /// @param trusted PEM certificates of the CAs that clients must trust; null if the operator
    ///   does not know them
    public static Secret of(
            EnsembleZnode resource,
            String name,
            Ensemble ensemble,
            String path,
            @Nullable Password password,
            @Nullable String trusted) {
        return new SecretBuilder()
                .withNewMetadata()
                .withName(name)
                .withNamespace(resource.getMetadata().getNamespace())
                .addToLabels("app.kubernetes.io/managed-by", Labels.MANAGER)
                .addToAnnotations(
                        password == null
                                ? Map.of()
                                : Map.of(
                                        SINCE,
                                        password.since().toString(),
                                        ROTATED_AT,
                                        password.rotatedAt()))
                .withOwnerReferences(OwnerReferences.to(resource))
                .endMetadata()
                .withType("Opaque")
                .withData(encoded(entries(resource, ensemble, path, password, trusted)))
                .build();
    }

    /// Returns an existing Secret with the operator's keys updated. What other tools have added,
    /// such as the annotations of a tool that copies Secrets, is kept.
    public static Secret merged(Secret present, Secret wanted) {
        Map<String, String> data =
                new LinkedHashMap<>(Objects.requireNonNullElse(present.getData(), Map.of()));
        data.keySet().removeAll(List.of(TLS_CONNECT_STRING, CA, USERNAME, PASSWORD));
        data.putAll(wanted.getData());
        OwnerReference owner = wanted.getMetadata().getOwnerReferences().getFirst();
        return new SecretBuilder(present)
                .withData(data)
                .editMetadata()
                .addToLabels(wanted.getMetadata().getLabels())
                .addToAnnotations(wanted.getMetadata().getAnnotations())
                .withOwnerReferences(
                        Stream.concat(
                                        Stream.of(owner),
                                        present.getMetadata().getOwnerReferences().stream()
                                                .filter(each ->
                                                        !each.getKind().equals(owner.getKind())))
                                .toList())
                .endMetadata()
                .build();
    }

    private static Map<String, String> entries(
            EnsembleZnode resource,
            Ensemble ensemble,
            String path,
            @Nullable Password password,
            @Nullable String trusted) {
        String host =
                Labels.client(ensemble.getMetadata().getName())
                        + "."
                        + ensemble.getMetadata().getNamespace()
                        + ".svc";
        EnsembleStatus status = ensemble.getStatus();
        String endpoint =
                status == null || status.endpoints() == null
                        ? host + ":" + Labels.CLIENT_PORT
                        : status.endpoints().client();
        boolean onlyTls = endpoint.endsWith(":" + Labels.SECURE_PORT);
        Map<String, String> entries = new LinkedHashMap<>();
        entries.put("connectString", endpoint + path);
        entries.put("hosts", endpoint);
        entries.put("chroot", path);
        if (password != null) {
            entries.put(USERNAME, user(resource));
            entries.put(PASSWORD, password.text());
        }
        entries.put("tls", Boolean.toString(onlyTls));
        if (hasTls(ensemble)) {
            entries.put(TLS_CONNECT_STRING, host + ":" + Labels.SECURE_PORT + path);
            if (trusted != null) {
                entries.put(CA, trusted);
            }
        }
        return entries;
    }

    /// Returns whether members accept TLS from clients.
    public static boolean hasTls(Ensemble ensemble) {
        EnsembleStatus status = ensemble.getStatus();
        return status != null
                && status.certificates() != null
                && status.certificates().stream().anyMatch(each -> each.use().equals("clients"));
    }

    static Map<String, String> encoded(Map<String, String> entries) {
        Map<String, String> data = new LinkedHashMap<>();
        entries.forEach((key, value) ->
                data.put(key, Base64.getEncoder().encodeToString(value.getBytes(UTF_8))));
        return data;
    }
}
