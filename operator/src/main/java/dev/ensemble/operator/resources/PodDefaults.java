package dev.ensemble.operator.resources;

import dev.ensemble.operator.api.EnsembleSpec;

import io.fabric8.kubernetes.api.model.Container;

import org.jspecify.annotations.Nullable;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Defaults that the operator fills into the pod template for fields that the spec omits. They are
/// recorded on StatefulSet and ConfigMap, and an ensemble keeps them until its spec asks for a
/// restart. So neither an operator upgrade nor a new default image restarts the members.
///
/// @param templateVersion version of the pod template's layout, from [#FIRST_TEMPLATE] to
///   [#NEWEST_TEMPLATE]
/// @param repository repository of the server's image
/// @param tag tag of the server's image
/// @param pullPolicy when a node pulls the image
/// @param hashKey key of the hash over secret settings, see [ZooCfg#restartHash(String)]; null if
///   there is none yet. It is not recorded with the other values, because anyone who may read a
///   StatefulSet would see it
public record PodDefaults(
        int templateVersion,
        String repository,
        String tag,
        String pullPolicy,
        @Nullable String hashKey) {
    /// Resources are copied from the spec without defaults, and each `server.N` line of `zoo.cfg`
    /// names a client port.
    public static final int FIRST_TEMPLATE = 1;

    /// Each CPU or memory amount that the spec omits has its own default, and `zoo.cfg` has a
    /// `clientPort`.
    static final int SECOND_TEMPLATE = 2;

    /// Pods have no fixed user ids where the cluster assigns them.
    static final int THIRD_TEMPLATE = 3;

    /// Each member can read only its own private key, and the annotations of a pod reveal nothing
    /// about secret settings.
    static final int FOURTH_TEMPLATE = 4;

    /// Pods tell Cluster Autoscaler that their `emptyDir` volumes are disposable.
    static final int FIFTH_TEMPLATE = 5;

    /// The heap of a large pod gets a larger part of its memory.
    public static final int NEWEST_TEMPLATE = 6;

    private static final Pattern TEXT = Pattern.compile("([0-9]{1,3}) (\\S+) (\\S+):([^:/\\s]+)");
    private static final Pattern IMAGE = Pattern.compile("([^@]+?)(?::([^:/@]+))?(@.+)?");

    /// Creates defaults without a hash key.
    public PodDefaults(int templateVersion, String repository, String tag, String pullPolicy) {
        this(templateVersion, repository, tag, pullPolicy, null);
    }

    public PodDefaults withHashKey(@Nullable String key) {
        return new PodDefaults(templateVersion, repository, tag, pullPolicy, key);
    }

    /// Returns whether members have private keys that no other member can read.
    boolean hasPrivateKeys() {
        return templateVersion > THIRD_TEMPLATE;
    }

    /// Returns the value of the annotation that records these defaults.
    public String text() {
        return "%d %s %s:%s".formatted(templateVersion, pullPolicy, repository, tag);
    }

    /// Returns the defaults recorded in an annotation; null if it is missing or invalid.
    public static @Nullable PodDefaults parse(@Nullable String text) {
        Matcher matcher = TEXT.matcher(text == null ? "" : text);
        return matcher.matches()
                ? new PodDefaults(
                        Integer.parseInt(matcher.group(1)),
                        matcher.group(3),
                        matcher.group(4),
                        matcher.group(2))
                : null;
    }

    /// Infers from its container the defaults of a member that has none recorded.
    ///
    /// @param server the member's container
    /// @param spec the spec that it was created from; values that the spec sets are not defaults
    public PodDefaults inferredFrom(Container server, EnsembleSpec spec) {
        Matcher made = IMAGE.matcher(server.getImage());
        if (!made.matches()) {
            return this;
        }
        EnsembleSpec.Image image = spec.image();
        boolean ownRepository = image != null && image.repository() != null;
        boolean ownTag =
                spec.version() != null
                        || (image != null && (image.tag() != null || image.digest() != null));
        boolean ownPolicy = image != null && image.pullPolicy() != null;
        return new PodDefaults(
                FIRST_TEMPLATE,
                ownRepository ? repository : made.group(1),
                ownTag || made.group(2) == null ? tag : made.group(2),
                ownPolicy || server.getImagePullPolicy() == null
                        ? pullPolicy
                        : server.getImagePullPolicy());
    }
}
