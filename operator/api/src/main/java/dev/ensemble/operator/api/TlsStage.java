package dev.ensemble.operator.api;

import org.jspecify.annotations.Nullable;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.CRC32;

/// A stage in the members' transition from plaintext to TLS or back. The current stage is recorded
/// on StatefulSet and ConfigMap. The next one starts when every member runs with the current one,
/// so members of two adjacent stages must interoperate, and each client must find the port that it
/// uses.
///
/// Example: from `Off` to `Required`, connections between members go through `Accept` and `Prefer`;
/// clients have both ports in between.
@Internal
public record TlsStage(Side peers, Side clients) {
    /// Source of certificates that the operator's own CA issues.
    public static final String OPERATOR = "operator";

    public static final TlsStage OFF = new TlsStage(Side.OFF, Side.OFF);

    private static final String SECRET = "secret/";
    private static final Pattern TEXT =
            Pattern.compile("peers=([A-Za-z]+):(\\S*) clients=([A-Za-z]+):(\\S*)");

    /// How one kind of connection uses TLS.
    public enum Mode {
        /// Only plaintext.
        Off(0),
        /// Members connect in plaintext and accept both. Clients have one port for each.
        Accept(1),
        /// Members connect over TLS and accept both. Not used for clients.
        Prefer(2),
        /// Only TLS.
        Required(3);

        private final int level;

        Mode(int level) {
            this.level = level;
        }

        /// Returns the number of steps from plaintext.
        public int level() {
            return level;
        }
    }

    /// TLS for one kind of connection.
    ///
    /// @param source origin of keys and certificates: `operator`, or `secret/` with the name of a
    ///   Secret; empty without TLS
    public record Side(Mode mode, String source) {
        static final Side OFF = new Side(Mode.Off, "");

        /// Returns the name of the user's or cert-manager's Secret; null if the operator issues the
        /// certificates, or without TLS.
        public @Nullable String secret() {
            return source.startsWith(SECRET) ? source.substring(SECRET.length()) : null;
        }

        public boolean on() {
            return mode != Mode.Off;
        }

        /// Returns whether the operator issues the certificates.
        public boolean ours() {
            return on() && source.equals(OPERATOR);
        }

        private Side at(int level, boolean peers) {
            Mode to =
                    Arrays.stream(Mode.values())
                            .filter(each -> each.level == level)
                            .findFirst()
                            .orElse(Mode.Off);
            return to == Mode.Off
                    ? OFF
                    : new Side(!peers && to == Mode.Prefer ? Mode.Accept : to, source);
        }

        /// Returns the next step toward another state. Between members, the source of the
        /// certificates changes only in the mode `Accept`, in which members connect in plaintext
        /// and verify no certificate.
        private Side next(Side to, boolean peers) {
            if (equals(to)) {
                return this;
            }
            if (!on()) {
                return new Side(Mode.Accept, to.source);
            }
            if (to.on() && !source.equals(to.source)) {
                return !peers || mode == Mode.Accept
                        ? new Side(mode, to.source)
                        : at(mode.level - 1, true);
            }
            int up = mode.level < to.mode.level ? 1 : -1;
            int level = mode.level + up;
            // Clients have only three states: plaintext port, both ports, TLS port.
            return at(!peers && up > 0 ? Mode.Required.level : level, peers);
        }

        private String text() {
            return mode + ":" + source;
        }
    }

    /// Returns the stage that the spec asks for.
    ///
    /// @param name name of the ensemble
    public static TlsStage target(String name, EnsembleSpec spec) {
        return target(name, spec, false);
    }

    /// Returns the stage that a spec asks for.
    ///
    /// @param peersByDefault whether members use TLS with operator-issued certificates if the spec
    ///   does not configure connections between members
    public static TlsStage target(String name, EnsembleSpec spec, boolean peersByDefault) {
        EnsembleSpec.Tls tls = spec.tls();
        EnsembleSpec.PeerTls peer = tls == null ? null : tls.peer();
        EnsembleSpec.ClientTls client = tls == null ? null : tls.client();
        return new TlsStage(
                peer == null
                        ? peersByDefault ? new Side(Mode.Required, OPERATOR) : Side.OFF
                        : peer.mode() == EnsembleSpec.PeerMode.Disabled
                                ? Side.OFF
                                : new Side(
                                        Mode.valueOf(peer.mode().name()),
                                        source(
                                                peer.secretName(),
                                                Labels.issuedForPeers(name),
                                                peer.issuerRef())),
                client == null
                        ? Side.OFF
                        : new Side(
                                client.mode() == EnsembleSpec.ClientMode.Required
                                        ? Mode.Required
                                        : Mode.Accept,
                                source(
                                        client.secretName(),
                                        Labels.issuedForClients(name),
                                        client.issuerRef())));
    }

    private static String source(
            @Nullable String secret, String issued, EnsembleSpec.@Nullable IssuerRef issuer) {
        return issuer != null
                ? SECRET + issued(issued, issuer)
                : secret == null ? OPERATOR : SECRET + secret;
    }

    /// Returns the name of the Secret that cert-manager fills for an issuer. Each issuer gets its
    /// own Secret because it has a different CA, which members must trust before any member uses
    /// its certificates.
    public static String issued(String prefix, EnsembleSpec.IssuerRef issuer) {
        var hash = new CRC32();
        String text = issuer.group() + "/" + issuer.kind() + "/" + issuer.name();
        hash.update(text.getBytes(StandardCharsets.UTF_8));
        return "%s-%08x".formatted(prefix, hash.getValue());
    }

    /// Returns the next stage toward the given one; this stage if it has been reached.
    public TlsStage next(TlsStage to) {
        return new TlsStage(peers.next(to.peers, true), clients.next(to.clients, false));
    }

    /// Returns the value of the annotation that records the stage.
    public String text() {
        return "peers=" + peers.text() + " clients=" + clients.text();
    }

    /// Returns the stage in human-readable form.
    public String says() {
        return "members %s, clients %s"
                .formatted(
                        switch (peers.mode()) {
                            case Off -> "plaintext";
                            case Accept -> "plaintext and accept both";
                            case Prefer -> "TLS and accept both";
                            case Required -> "TLS only";
                        },
                        switch (clients.mode()) {
                            case Off -> "plaintext";
                            case Accept, Prefer -> "both";
                            case Required -> "TLS only";
                        });
    }

    /// Returns the stage that an annotation records; null if it cannot be read.
    public static @Nullable TlsStage parse(String text) {
        Matcher parts = TEXT.matcher(text);
        if (!parts.matches()) {
            return null;
        }
        try {
            return new TlsStage(
                    new Side(Mode.valueOf(parts.group(1)), parts.group(2)),
                    new Side(Mode.valueOf(parts.group(3)), parts.group(4)));
        } catch (IllegalArgumentException e) {
            return null;
        }
    }

    /// Infers the stage of an ensemble from an operator release that did not record it.
    ///
    /// @param file its `zoo.cfg`
    /// @param secrets names of the Secrets in its pods, by volume name
    public static TlsStage found(String file, Map<String, String> secrets) {
        boolean speaks = file.contains("\nsslQuorum=true\n");
        boolean both = file.contains("\nportUnification=true\n");
        String peer = secrets.get("tls-peer");
        String client = secrets.get("tls-client");
        return new TlsStage(
                peer == null || (!speaks && !both)
                        ? Side.OFF
                        : new Side(
                                !speaks ? Mode.Accept : both ? Mode.Prefer : Mode.Required,
                                SECRET + peer),
                client == null || !file.contains("\nsecureClientPort=")
                        ? Side.OFF
                        : new Side(Mode.Accept, SECRET + client));
    }
}
