package dev.ensemble.operator.tool;

import dev.ensemble.operator.memberclient.RequestSigner;

import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.SecretBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.net.HttpURLConnection;
import java.time.Clock;
import java.util.Base64;

/// Key with which the operator signs its requests to members. It is stored in a Secret in the
/// operator's namespace, so that members accept the operator after a restart. Without the
/// permission to use that Secret each start creates a new key, and members reject requests for
/// about a minute until they have loaded it.
public final class OperatorKey {
    public static final String SECRET = "ensemble-operator-key";

    private static final String PRIVATE = "private";
    private static final String PUBLIC = "public";
    private static final Logger LOG = LoggerFactory.getLogger(OperatorKey.class);

    private OperatorKey() {}

    /// Returns a signer with the stored key, or with a new one.
    ///
    /// @param namespace namespace of the operator; empty outside of a cluster
    static RequestSigner load(KubernetesClient client, String namespace, Clock clock) {
        if (namespace.isEmpty()) {
            return RequestSigner.generate(clock);
        }
        try {
            Secret existing = client.secrets().inNamespace(namespace).withName(SECRET).get();
            return existing == null ? create(client, namespace, clock) : read(existing, clock);
        } catch (KubernetesClientException | IllegalArgumentException e) {
            LOG.atWarn()
                    .addKeyValue("secret", namespace + "/" + SECRET)
                    .setCause(e)
                    .log("cannot use the stored key; using a new key until the next start");
            return RequestSigner.generate(clock);
        }
    }

    /// Returns a signer with the key that an operator has stored; null if there is no Secret.
    ///
    /// @param namespace namespace of the operator
    public static @Nullable RequestSigner readExisting(
            KubernetesClient client, String namespace, Clock clock) {
        Secret existing = client.secrets().inNamespace(namespace).withName(SECRET).get();
        return existing == null ? null : read(existing, clock);
    }

    private static RequestSigner create(KubernetesClient client, String namespace, Clock clock) {
        RequestSigner created = RequestSigner.generate(clock);
        Base64.Encoder text = Base64.getEncoder();
        Secret secret =
                new SecretBuilder()
                        .withNewMetadata()
                        .withName(SECRET)
                        .withNamespace(namespace)
                        .addToLabels("app.kubernetes.io/name", "ensemble-operator")
                        .endMetadata()
                        .withType("Opaque")
                        .addToData(PRIVATE, text.encodeToString(created.privateKey()))
                        .addToData(PUBLIC, text.encodeToString(created.publicKey()))
                        .build();
        try {
            client.resource(secret).create();
            return created;
        } catch (KubernetesClientException e) {
            Secret existing = client.secrets().inNamespace(namespace).withName(SECRET).get();
            if (e.getCode() != HttpURLConnection.HTTP_CONFLICT || existing == null) {
                throw e;
            }
            return read(existing, clock);
        }
    }

    private static RequestSigner read(Secret existing, Clock clock) {
        return RequestSigner.of(entry(existing, PRIVATE), entry(existing, PUBLIC), clock);
    }

    private static byte[] entry(Secret existing, String key) {
        String text = existing.getData() == null ? null : existing.getData().get(key);
        if (text == null) {
            throw new IllegalArgumentException("the Secret has no key '" + key + "'");
        }
        return Base64.getDecoder().decode(text);
    }
}
