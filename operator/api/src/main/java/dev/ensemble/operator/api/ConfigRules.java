package dev.ensemble.operator.api;

import dev.ensemble.operator.api.SpecRules.Problem;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/// The part of [SpecRules] for `spec.config`.
final class ConfigRules {
    private static final Pattern KEY = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,127}");
    private static final Pattern FORBIDDEN_CHARACTER = Pattern.compile("[\\x00-\\x1f\\\\]");
    private static final Pattern RESERVED_KEY =
            Pattern.compile(
                    "(zookeeper[.])?((server|group|weight|metricsProvider)[.].*"
                        + "|admin[.](enableServer|serverPort|serverAddress|tokenFile|operatorKeys))");
    private static final Set<String> RESERVED_KEYS =
            Set.of(
                    "dataDir",
                    "dataLogDir",
                    "clientPort",
                    "clientPortAddress",
                    "secureClientPort",
                    "secureClientPortAddress",
                    "secureClientPortOnly",
                    "dynamicConfigFile",
                    "reconfigEnabled",
                    "standaloneEnabled",
                    "bootstrap",
                    "ensembleId",
                    "myid",
                    "version",
                    "peerType",
                    "electionAlg");

    private ConfigRules() {}

    static void check(List<Problem> found, Map<String, String> settings) {
        settings.forEach((key, value) -> setting(found, key, value));
        sessionTimeouts(found, settings);
    }

    private static void setting(List<Problem> found, String key, String value) {
        String field = "spec.config[" + key + "]";
        SpecRules.check(
                found, KEY.matcher(key).matches(), field, key, CelRules.CONFIG_KEYS_MESSAGE);
        if (isReserved(key)) {
            SpecRules.check(
                    found, false, field, key, "no value: the operator sets this key itself");
            return;
        }
        if (value == null || value.length() > 1024 || FORBIDDEN_CHARACTER.matcher(value).find()) {
            SpecRules.check(
                    found,
                    false,
                    field,
                    value == null ? "nothing" : value,
                    CelRules.CONFIG_VALUES_MESSAGE);
            return;
        }
        LiveKeys.AllowedValue valid = LiveKeys.allowed(key);
        SpecRules.check(
                found, valid.accepts().test(value.strip()), field, value, valid.description());
    }

    /// Compares the session timeouts as servers do: a limit that is missing or -1 is derived from
    /// `tickTime`.
    private static void sessionTimeouts(List<Problem> found, Map<String, String> settings) {
        long tick = number(settings, "tickTime", SpecRules.DEFAULT_TICK_MILLIS);
        long min = number(settings, "minSessionTimeout", -1);
        long max = number(settings, "maxSessionTimeout", -1);
        long most = max == -1 ? 20 * tick : max;
        SpecRules.check(
                found,
                (min == -1 ? 2 * tick : min) <= most,
                "spec.config[" + (min == -1 ? "maxSessionTimeout" : "minSessionTimeout") + "]",
                min == -1 ? max : min,
                "minSessionTimeout (2 ticks if not set) at most maxSessionTimeout (20 ticks if not"
                        + " set)");
    }

    private static long number(Map<String, String> settings, String key, long otherwise) {
        String value = settings.getOrDefault(key, settings.get("zookeeper." + key));
        return value == null ? otherwise : LiveKeys.whole(value.strip()).orElse(otherwise);
    }

    /// Returns whether the operator sets this key of `zoo.cfg` itself.
    private static boolean isReserved(String key) {
        String plain = key.startsWith("zookeeper.") ? key.substring("zookeeper.".length()) : key;
        return RESERVED_KEYS.contains(plain) || RESERVED_KEY.matcher(key).matches();
    }
}
