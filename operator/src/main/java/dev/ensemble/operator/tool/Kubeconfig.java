package dev.ensemble.operator.tool;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.fabric8.kubernetes.client.Config;

import org.jspecify.annotations.Nullable;

import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Base64;

/// Reads the kubeconfig as kubectl does.
public final class Kubeconfig {
    /// Property that makes Java's HTTP client accept a certificate for another host.
    static final String ANY_HOST_NAME = "jdk.internal.httpclient.disableHostnameVerification";

    private Kubeconfig() {}

    /// Returns the configuration of a client.
    ///
    /// @param context context in the kubeconfig; null for the current one
    public static Config load(@Nullable String context) {
        Config config = Config.autoConfigure(context);
        if (config.isTrustCerts()) {
            // With `insecure-skip-tls-verify` Fabric8 accepts any CA, but Java still checks the
            // host name.
            System.setProperty(ANY_HOST_NAME, "true");
        }
        String key = config.getClientKeyData();
        // Fabric8's client treats a PKCS #8 key as RSA unless told otherwise.
        if (key != null && isElliptic(key)) {
            config.setClientKeyAlgo("EC");
        }
        return config;
    }

    private static boolean isElliptic(String key) {
        String pem =
                new String(Base64.getMimeDecoder().decode(key), UTF_8)
                        .replaceAll("-----[A-Z ]+-----|\\s", "");
        try {
            KeyFactory.getInstance("EC")
                    .generatePrivate(new PKCS8EncodedKeySpec(Base64.getDecoder().decode(pem)));
            return true;
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            return false;
        }
    }
}
