package dev.ensemble.server.config;

import org.jspecify.annotations.Nullable;

import java.util.Set;

/// The declaration of a configuration key. [DeclaredKeys] has all of them.
///
/// @param name without the prefix `zookeeper.`. The name of a family of keys ends with `.N` or `.*`
/// @param byDefault the value in use if the file does not set the key, written as in a file; null
///   if there is none, or if it depends on other keys
/// @param documentedDefault the default for `docs/configuration.md`, in Markdown
/// @param meaning what the key does, for `docs/configuration.md`, in Markdown. Links begin at the
///   root of the repository
/// @param wrongNames names that guides and other releases use for the key, in lower case. They have
///   no effect; a warning names the right one
record ConfigKey(
        String name,
        @Nullable String byDefault,
        String documentedDefault,
        ValidValues values,
        Set<Trait> traits,
        String meaning,
        Set<String> wrongNames) {

    /// A property that a key may have.
    enum Trait {
        /// [dev.ensemble.server.node.ConfigReloader] applies a new value while the member runs.
        /// Every use of the value reads it anew, so a change takes effect completely and at once; a
        /// key for which that is not so must not have this trait.
        LIVE,
        /// ZooKeeper does not have the key.
        OURS,
        /// The key protects the member. A misspelt one stops the start, since going on without the
        /// protection would be worse.
        PROTECTS
    }

    /// Returns a key with a default that does not depend on other keys.
    static ConfigKey key(String name, String byDefault, ValidValues values, Trait... traits) {
        boolean isNumber =
                values instanceof ValidValues.Whole || values instanceof ValidValues.Decimal;
        String documented = isNumber ? byDefault : "`" + byDefault + "`";
        return new ConfigKey(name, byDefault, documented, values, Set.of(traits), "", Set.of());
    }

    /// Returns a key whose default is missing, or depends on other keys.
    static ConfigKey withoutDefault(
            String name, String documentedDefault, ValidValues values, Trait... traits) {
        return new ConfigKey(name, null, documentedDefault, values, Set.of(traits), "", Set.of());
    }

    /// Returns a copy with another text for the default.
    ConfigKey withDocumentedDefault(String text) {
        return new ConfigKey(name, byDefault, text, values, traits, meaning, wrongNames);
    }

    /// Returns a copy with another name.
    ConfigKey named(String other) {
        return new ConfigKey(
                other, byDefault, documentedDefault, values, traits, meaning, wrongNames);
    }

    /// Returns a copy with this meaning.
    ConfigKey means(String text) {
        return new ConfigKey(name, byDefault, documentedDefault, values, traits, text, wrongNames);
    }

    /// Returns a copy with these wrong names, in lower case. A warning corrects them.
    ConfigKey alsoWrittenAs(String... names) {
        return new ConfigKey(
                name, byDefault, documentedDefault, values, traits, meaning, Set.of(names));
    }

    boolean is(Trait trait) {
        return traits.contains(trait);
    }
}
