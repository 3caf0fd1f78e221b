package dev.ensemble.server.config;

import org.jspecify.annotations.Nullable;

import java.util.Set;

/// The declaration of a configuration key. [DeclaredKeys] has all of them.
///
/// @param name without the prefix `zookeeper.`. The name of a family of keys ends with `.N` or `.*`
/// @param defaultValue the default value, written as in a file; null if there is none, or if it
///   depends on other keys
/// @param documentedDefault the default for `docs/configuration.md`, in Markdown
/// @param meaning what the key does, for `docs/configuration.md`, in Markdown. Links are relative
///   to the repository root
/// @param wrongNames names that guides and other releases use for the key, in lowercase. They have
///   no effect; a warning gives the correct name
record ConfigKey(
        String name,
        @Nullable String defaultValue,
        String documentedDefault,
        ValidValues values,
        Set<Trait> traits,
        String meaning,
        Set<String> wrongNames) {

    enum Trait {
        /// [dev.ensemble.server.node.ConfigReloader] applies a new value while the member runs. A
        /// key may have this trait only if every use rereads the value, so that a change takes
        /// effect completely and immediately.
        LIVE,
        /// ZooKeeper does not have the key.
        OURS,
        /// The key protects the member. Misspelling it fails startup, since running without the
        /// protection would be worse.
        PROTECTS
    }

    /// Returns a key with a default that does not depend on other keys.
    static ConfigKey key(String name, String defaultValue, ValidValues values, Trait... traits) {
        boolean isNumber =
                values instanceof ValidValues.IntRange || values instanceof ValidValues.Decimal;
        String documented = isNumber ? defaultValue : "`" + defaultValue + "`";
        return new ConfigKey(name, defaultValue, documented, values, Set.of(traits), "", Set.of());
    }

    /// Returns a key whose default is missing, or depends on other keys.
    static ConfigKey withoutDefault(
            String name, String documentedDefault, ValidValues values, Trait... traits) {
        return new ConfigKey(name, null, documentedDefault, values, Set.of(traits), "", Set.of());
    }

    ConfigKey withDocumentedDefault(String text) {
        return new ConfigKey(name, defaultValue, text, values, traits, meaning, wrongNames);
    }

    ConfigKey named(String other) {
        return new ConfigKey(
                other, defaultValue, documentedDefault, values, traits, meaning, wrongNames);
    }

    ConfigKey means(String text) {
        return new ConfigKey(
                name, defaultValue, documentedDefault, values, traits, text, wrongNames);
    }

    /// Returns a copy with these wrong names, in lowercase. A warning corrects them.
    ConfigKey alsoWrittenAs(String... names) {
        return new ConfigKey(
                name, defaultValue, documentedDefault, values, traits, meaning, Set.of(names));
    }

    boolean is(Trait trait) {
        return traits.contains(trait);
    }
}
