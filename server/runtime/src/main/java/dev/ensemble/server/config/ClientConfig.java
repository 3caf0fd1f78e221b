package dev.ensemble.server.config;

import dev.ensemble.server.client.ClientLimits;
import dev.ensemble.server.client.PortLimits;
import dev.ensemble.server.client.fair.ShareLimits;
import dev.ensemble.server.client.stats.FourLetterWords;
import dev.ensemble.server.model.QuorumConfig;

import org.jspecify.annotations.Nullable;

import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;

/// Reads the keys of client connections and their sessions.
final class ClientConfig {
    private final ConfigValues values;

    ClientConfig(ConfigValues values) {
        this.values = values;
    }

    /// Reads the plaintext client port from the member's own line, otherwise from `clientPort`. The
    /// two must not conflict.
    ///
    /// @return null if there is none, which is allowed only with a TLS port
    @Nullable Endpoint endpoint(QuorumConfig.@Nullable Server self) throws InvalidConfig {
        boolean hasSecurePort = values.has("secureClientPort");
        boolean isUnified = values.isOn("client.portUnification");
        boolean hasPort = values.has("clientPort");
        String address = values.text("clientPortAddress");
        if (values.isOn("secureClientPortOnly")) {
            if (!hasSecurePort || isUnified) {
                throw new InvalidConfig(
                        "secureClientPortOnly=true is invalid: "
                                + (isUnified
                                        ? "client.portUnification is true"
                                        : "secureClientPort is not set"));
            }
            return null;
        }
        if (address != null && !hasPort) {
            throw new InvalidConfig(
                    "clientPortAddress=" + address + " is invalid: clientPort is not set");
        }
        int port = values.number("clientPort", 0);
        String declared = self == null ? null : self.client();
        if (declared == null) {
            if (!hasPort && hasSecurePort) {
                if (isUnified) {
                    throw new InvalidConfig(
                            "client.portUnification=true is invalid: clientPort is not set");
                }
                return null;
            }
            if (!hasPort) {
                throw values.missing(
                        "clientPort",
                        "it must be an integer from 0 (any free port) to 65535"
                                + (self == null
                                        ? ""
                                        : "; or write ;PORT at the end of server."
                                                + self.myid()
                                                + "=..."));
            }
            return new Endpoint(values.textOrDefault("clientPortAddress"), port);
        }
        Endpoint own = Endpoint.parse(declared);
        if (hasPort && own.port() != port) {
            throw InvalidConfig.of(
                    "clientPort",
                    "" + port,
                    "the member's own server line specifies " + own.port());
        }
        if (address != null && !address.equals(own.host())) {
            throw InvalidConfig.of(
                    "clientPortAddress",
                    address,
                    "the member's own server line specifies " + own.host());
        }
        return own;
    }

    Config.Clients read(@Nullable Endpoint endpoint) throws InvalidConfig {
        return new Config.Clients(
                endpoint,
                new PortLimits(
                        values.number("clientPortListenBacklog"),
                        values.number("maxClientCnxns"),
                        values.number("maxCnxns"),
                        values.number("jute.maxbuffer"),
                        values.number("nio.sessionlessCnxnTimeout"),
                        maxOutstanding()),
                fourLetterWords(),
                limits(),
                values.isOn("audit.enable"),
                values.isOn("linearizableReads"),
                values.isOn("watches.resume"));
    }

    /// Returns the number of pending requests at which the server stops reading from clients: the
    /// lower of two ZooKeeper keys.
    private int maxOutstanding() throws InvalidConfig {
        int all = values.number("globalOutstandingLimit");
        int throttled = values.number("request_throttle_max_requests");
        return throttled == 0 ? all : Math.min(all, throttled);
    }

    private ClientLimits limits() throws InvalidConfig {
        boolean weighs = values.isOn("connection_throttle_weight_enabled");
        int global = values.number("connection_throttle_global_session_weight");
        int local = values.number("connection_throttle_local_session_weight");
        int renewal = values.number("connection_throttle_renew_session_weight");
        boolean isLocal = values.isOn("localSessionsEnabled");
        return new ClientLimits(
                values.number("largeRequestThreshold"),
                values.number("largeRequestMaxBytes"),
                values.number("throttled_op_wait_time"),
                new ClientLimits.Throttle(
                        values.number("connection_throttle_tokens"),
                        values.number("connection_throttle_fill_time"),
                        values.number("connection_throttle_fill_count"),
                        values.number("connection_throttle_freeze_time"),
                        values.decimal("connection_throttle_drop_increase"),
                        values.decimal("connection_throttle_drop_decrease"),
                        values.decimal("connection_throttle_decrease_ratio"),
                        weighs ? (isLocal ? local : global) : 1,
                        weighs ? renewal : 1),
                values.isOn("fairShares"),
                new ShareLimits(
                        shareLimit("limits.requestsPerSecond"),
                        shareLimit("limits.bytesPerSecond"),
                        shareLimit("limits.watches"),
                        shareLimit("limits.connections")));
    }

    private long shareLimit(String key) throws InvalidConfig {
        int limit = values.number(key);
        return limit == 0 ? -1 : limit;
    }

    /// Reads the enabled four-letter words. Unknown names are ignored, as in ZooKeeper. `srvr` is
    /// always enabled.
    private Set<String> fourLetterWords() throws InvalidConfig {
        var words = new TreeSet<>(Set.of("srvr"));
        if (values.isOn("readonlymode.enabled")) {
            words.add("isro");
        }
        for (String word : values.textOrDefault("4lw.commands.whitelist").split(",", -1)) {
            String name = word.strip().toLowerCase(Locale.ROOT);
            if (name.equals("*")) {
                words.addAll(FourLetterWords.names());
            } else if (FourLetterWords.names().contains(name)) {
                words.add(name);
            } else if (!name.isEmpty()) {
                values.warn("4lw.commands.whitelist contains " + name + ", which is not a command");
            }
        }
        return Set.copyOf(words);
    }

    /// Reads the kinds of sessions. A standalone server has neither local sessions nor a read-only
    /// mode, since it always leads.
    Config.Sessions sessions(boolean standalone) throws InvalidConfig {
        boolean local = values.isOn("localSessionsEnabled");
        boolean upgrades = values.isOn("localSessionsUpgradingEnabled");
        boolean readOnly = values.isOn("readonlymode.enabled");
        return new Config.Sessions(
                local && !standalone, upgrades && !standalone, readOnly && !standalone);
    }
}
