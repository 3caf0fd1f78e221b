package dev.ensemble.server.admin;

import com.fasterxml.jackson.jr.ob.JSON;

import dev.ensemble.server.files.FileProblem;
import dev.ensemble.server.files.TextFile;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.PublicKey;
import java.security.Signature;
import java.security.spec.X509EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;

/// Verifies the tokens that a Kubernetes operator signs: a compact JWS (RFC 7515) with an Ed25519
/// key, valid for one request to one ensemble and for one minute (`docs/http-api.md`).
///
/// The key file is read for each token, so changes take effect immediately. Thread-safe.
final class OperatorTokens {
    private static final String BEGIN = "-----BEGIN PUBLIC KEY-----";
    private static final String END = "-----END PUBLIC KEY-----";
    private static final int MAX_FILE_BYTES = 64 << 10;
    private static final int MAX_SECONDS = 60;
    private static final int SKEW_SECONDS = 5;

    private final Path keys;
    private final String host;
    private final LongSupplier wallMillis;

    /// @param host this member's host name in its `server.N` line; empty if it has none
    OperatorTokens(Path keys, String host, LongSupplier wallMillis) {
        this.keys = keys;
        this.host = host;
        this.wallMillis = wallMillis;
    }

    /// Returns why the token does not allow the request; null if it does.
    ///
    /// @param audience id of the ensemble; null if it is not known yet, and then no token is valid
    @Nullable String rejection(
            String token, @Nullable String audience, String method, String path, byte[] body) {
        String[] parts = token.split("\\.", -1);
        if (parts.length != 3) {
            return "the token is not a compact JWS: three parts with dots between them";
        }
        try {
            Map<String, Object> header = object(parts[0]);
            if (!"EdDSA".equals(header.get("alg")) || header.containsKey("crit")) {
                return "the token's header must have alg=EdDSA and no crit";
            }
            byte[] signed = (parts[0] + "." + parts[1]).getBytes(StandardCharsets.US_ASCII);
            if (!isSigned(signed, Base64.getUrlDecoder().decode(parts[2]))) {
                return "no key of admin.operatorKeys has signed the token";
            }
            return claims(object(parts[1]), audience, method, path, body);
        } catch (IllegalArgumentException | IOException _) {
            return "the token is malformed";
        } catch (GeneralSecurityException e) {
            return "admin.operatorKeys cannot be used: " + e.getMessage();
        }
    }

    private static Map<String, Object> object(String part) throws IOException {
        return JSON.std.mapFrom(Base64.getUrlDecoder().decode(part));
    }

    private @Nullable String claims(
            Map<String, Object> claims,
            @Nullable String audience,
            String method,
            String path,
            byte[] body) {
        if (audience == null || audience.isEmpty() || !audience.equals(claims.get("aud"))) {
            return "the token is for ensemble " + claims.get("aud") + ", this is " + audience;
        }
        // Operators of earlier releases omit the domain.
        Object domain = claims.get("domain");
        if (domain != null && !host.endsWith("." + domain)) {
            return "the token is for members in the domain " + domain + ", this is " + host;
        }
        if (!method.equals(claims.get("method")) || !path.equals(claims.get("path"))) {
            return "the token is for another request";
        }
        if (!sha256(body).equals(claims.get("sha256"))) {
            return "the token is for another body";
        }
        if (!(claims.get("exp") instanceof Number expires)) {
            return "the token has no exp";
        }
        double left = expires.doubleValue() - wallMillis.getAsLong() / 1000.0;
        if (left < -SKEW_SECONDS) {
            return "the token has expired";
        }
        return left > MAX_SECONDS + SKEW_SECONDS
                ? "the token's exp is too far ahead: at most " + MAX_SECONDS + " s are allowed"
                : null;
    }

    private boolean isSigned(byte[] text, byte[] signature) throws GeneralSecurityException {
        for (PublicKey key : read()) {
            Signature check = Signature.getInstance("Ed25519");
            check.initVerify(key);
            check.update(text);
            try {
                if (check.verify(signature)) {
                    return true;
                }
            } catch (java.security.SignatureException _) {
                return false; // The signature has the wrong length.
            }
        }
        return false;
    }

    private List<PublicKey> read() throws GeneralSecurityException {
        String text;
        try {
            if (Files.size(keys) > MAX_FILE_BYTES) {
                throw new GeneralSecurityException(keys + " is too large");
            }
            text = TextFile.read(keys);
        } catch (IOException e) {
            throw new GeneralSecurityException(FileProblem.describe(e), e);
        }
        KeyFactory factory = KeyFactory.getInstance("Ed25519");
        var found = new ArrayList<PublicKey>();
        int at = text.indexOf(BEGIN);
        while (at >= 0) {
            int end = text.indexOf(END, at);
            if (end < 0) {
                throw new GeneralSecurityException(keys + " ends within a key");
            }
            String base64 = text.substring(at + BEGIN.length(), end);
            try {
                byte[] encoded = Base64.getMimeDecoder().decode(base64);
                found.add(factory.generatePublic(new X509EncodedKeySpec(encoded)));
            } catch (IllegalArgumentException e) {
                throw new GeneralSecurityException(keys + " holds a malformed key", e);
            }
            at = text.indexOf(BEGIN, end);
        }
        if (found.isEmpty()) {
            throw new GeneralSecurityException(keys + " holds no PUBLIC KEY");
        }
        return found;
    }

    private static String sha256(byte[] bytes) {
        try {
            return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(bytes));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java has SHA-256", e);
        }
    }
}
