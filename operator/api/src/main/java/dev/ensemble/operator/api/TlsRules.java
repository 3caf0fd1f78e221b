package dev.ensemble.operator.api;

import dev.ensemble.operator.api.SpecRules.Problem;

import org.jspecify.annotations.Nullable;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;

/// The part of [SpecRules] for `spec.tls`.
final class TlsRules {
    private static final Pattern DNS_NAME =
            Pattern.compile(
                    "(\\*\\.)?([a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?\\.)*(?![0-9]+$)[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?");
    private static final Pattern IPV4 =
            Pattern.compile("((25[0-5]|(2[0-4]|1[0-9]|[1-9]|)[0-9])(\\.(?!$)|$)){4}");
    private static final Pattern IPV6 = Pattern.compile("[0-9a-fA-F]*:[0-9a-fA-F:.]*");

    private TlsRules() {}

    static void check(List<Problem> found, EnsembleSpec.Tls tls) {
        EnsembleSpec.PeerTls peer = tls.peer();
        if (peer != null) {
            oneSource(found, "spec.tls.peer", peer.secretName(), peer.issuerRef());
        }
        EnsembleSpec.ClientTls client = tls.client();
        if (client == null) {
            return;
        }
        oneSource(found, "spec.tls.client", client.secretName(), client.issuerRef());
        SpecRules.check(
                found,
                client.clientAuth() == EnsembleSpec.ClientCertificate.None
                        || client.secretName() != null
                        || client.issuerRef() != null
                        || client.trustSecretName() != null,
                "spec.tls.client.clientAuth",
                client.clientAuth(),
                "None, unless spec.tls.client.trustSecretName is set");
        for (String name : Objects.requireNonNullElse(client.dnsNames(), List.<String>of())) {
            SpecRules.check(
                    found,
                    DNS_NAME.matcher(name).matches(),
                    "spec.tls.client.dnsNames",
                    name,
                    "a lower-case DNS name such as zk.example.com; addresses belong in"
                            + " ipAddresses");
        }
        for (String address : Objects.requireNonNullElse(client.ipAddresses(), List.<String>of())) {
            SpecRules.check(
                    found,
                    isAddress(address),
                    "spec.tls.client.ipAddresses",
                    address,
                    "an address such as 203.0.113.7 or 2001:db8::7");
        }
    }

    private static void oneSource(
            List<Problem> found,
            String field,
            @Nullable String secret,
            EnsembleSpec.@Nullable IssuerRef issuer) {
        SpecRules.check(
                found,
                secret == null || issuer == null,
                field + ".issuerRef",
                String.valueOf(issuer),
                "either this, or secretName");
    }

    private static boolean isAddress(String text) {
        if (!IPV6.matcher(text).matches()) {
            return IPV4.matcher(text).matches();
        }
        try {
            // The brackets make it a literal, so there is no DNS lookup.
            return InetAddress.getByName("[" + text + "]") != null;
        } catch (UnknownHostException e) {
            return false;
        }
    }
}
