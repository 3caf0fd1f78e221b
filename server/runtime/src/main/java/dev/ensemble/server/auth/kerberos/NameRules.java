package dev.ensemble.server.auth.kerberos;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;

/// Maps a Kerberos principal to the identity used in `sasl` ACLs, exactly as ZooKeeper does.
///
/// The first matching `auth_to_local` rule replaces the first component of the principal. Unlike in
/// Hadoop, host and realm are then appended again, unless the configuration removes them. If no
/// rule matches, the identity is the full principal. Immutable.
public final class NameRules {
    private static final Pattern RULE =
            Pattern.compile(
                    """
                    \\s* (?: DEFAULT
                           | RULE:\\[ (?<parts>\\d{1,9}) : (?<format>[^]]*) ]
                             (?: \\( (?<filter>[^)]*) \\) )?
                             (?: s/ (?<from>[^/]*) / (?<to>[^/]*) / (?<all>g)? )? )
                    """,
                    Pattern.COMMENTS);

    private static final Pattern PARAMETER = Pattern.compile("\\$(\\d*)");

    private sealed interface Rule {
        /// Returns the short name, or null if the rule does not apply.
        @Nullable String apply(PrincipalName principal, String defaultRealm);
    }

    private record DefaultRule() implements Rule {
        @Override
        public @Nullable String apply(PrincipalName principal, String defaultRealm) {
            return defaultRealm.equals(principal.realm()) ? principal.name() : null;
        }
    }

    private record FormatRule(
            int parts,
            String format,
            @Nullable Pattern filter,
            @Nullable Pattern from,
            String to,
            boolean replacesAll)
            implements Rule {
        @Override
        public @Nullable String apply(PrincipalName principal, String defaultRealm) {
            if (parts != (principal.host() == null ? 1 : 2)) {
                return null;
            }
            String[] values = {principal.realm(), principal.name(), principal.host()};
            String text =
                    PARAMETER
                            .matcher(format)
                            .replaceAll(each ->
                                    Matcher.quoteReplacement(
                                            values[Integer.parseInt(each.group(1))]));
            if (filter != null && !filter.matcher(text).matches()) {
                return null;
            }
            if (from == null) {
                return text;
            }
            return replacesAll
                    ? from.matcher(text).replaceAll(to)
                    : from.matcher(text).replaceFirst(to);
        }
    }

    private final List<Rule> rules = new ArrayList<>();
    private final boolean removesHost;
    private final boolean removesRealm;

    /// @param text the value of `security.auth_to_local`
    /// @throws IllegalArgumentException if a rule is invalid; the message names the rule and the
    ///   reason
    public NameRules(String text, boolean removesHost, boolean removesRealm) {
        this.removesHost = removesHost;
        this.removesRealm = removesRealm;
        String rest = text.strip();
        while (!rest.isEmpty()) {
            Matcher rule = RULE.matcher(rest);
            if (!rule.lookingAt()) {
                throw new IllegalArgumentException(
                        "expected DEFAULT or RULE:[n:format](filter)s/from/to/g at '%s'"
                                .formatted(rest.strip()));
            }
            rules.add(rule.group("parts") == null ? new DefaultRule() : formatRule(rule));
            rest = rest.substring(rule.end());
        }
    }

    private static Rule formatRule(Matcher rule) {
        String text = rule.group().strip();
        int parts = Integer.parseInt(rule.group("parts"));
        Matcher parameter = PARAMETER.matcher(rule.group("format"));
        while (parameter.find()) {
            if (!parameter.group(1).matches("\\d{1,9}")
                    || Integer.parseInt(parameter.group(1)) > parts) {
                throw new IllegalArgumentException(
                        "the format of '%s' can only use $0 to $%d".formatted(text, parts));
            }
        }
        try {
            String filter = rule.group("filter");
            String from = rule.group("from");
            return new FormatRule(
                    parts,
                    rule.group("format"),
                    filter == null ? null : Pattern.compile(filter),
                    from == null ? null : Pattern.compile(from),
                    from == null ? "" : rule.group("to"),
                    rule.group("all") != null);
        } catch (PatternSyntaxException e) {
            throw new IllegalArgumentException(
                    "invalid regular expression in '%s': %s".formatted(text, e.getDescription()),
                    e);
        }
    }

    /// Returns whether identities depend on the default realm.
    boolean needsDefaultRealm() {
        return (removesHost || removesRealm) && rules.contains(new DefaultRule());
    }

    /// Returns the identity of an authenticated principal.
    ///
    /// @param defaultRealm empty if there is none
    /// @throws IllegalArgumentException if the principal cannot be mapped to an identity
    public String identity(String principal, String defaultRealm) {
        PrincipalName parsed = PrincipalName.parse(principal);
        if (parsed == null || parsed.realm() == null) {
            throw new IllegalArgumentException(
                    "the principal %s is neither name@REALM nor name/host@REALM"
                            .formatted(principal));
        }
        String name = shortName(parsed, defaultRealm);
        if (name == null || name.contains("/") || name.contains("@")) {
            return principal;
        }
        return new PrincipalName(
                        name,
                        removesHost ? null : parsed.host(),
                        removesRealm ? null : parsed.realm())
                .toString();
    }

    private @Nullable String shortName(PrincipalName principal, String defaultRealm) {
        try {
            for (Rule rule : rules) {
                String name = rule.apply(principal, defaultRealm);
                if (name != null) {
                    return name;
                }
            }
            return null;
        } catch (IndexOutOfBoundsException | IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    "invalid replacement in the rule of security.auth_to_local for %s: %s"
                            .formatted(principal, e.getMessage()),
                    e);
        }
    }
}
