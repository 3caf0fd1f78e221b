package dev.ensemble.cli.kubectl;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;

import dev.ensemble.operator.api.LiveKeys;

import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Removes credentials that users wrote outside of Secrets from the content of a report.
final class Redaction {
    private static final String REDACTED = "<redacted>";

    /// Matches credential names other than the secret keys of `zoo.cfg`.
    private static final Pattern CREDENTIAL =
            Pattern.compile("(?i)token$|(api|access|private)[-_.]?key$|authorization$");

    /// The name in `name=value`, `name: value` and `"name": value`.
    private static final Pattern SETTING =
            Pattern.compile("(?<![\\w.-])([\\w.-]++)\"?[ \\t]*+[=:]");

    private static final Pattern PASSWORD_IN_URL = Pattern.compile("(://[^/\\s:@]++:)[^/\\s@]++@");

    /// Variables that the operator or its chart sets. Any other may hold a credential under any
    /// name.
    private static final Pattern OWN_VARIABLE = Pattern.compile("JDK_JAVA_OPTIONS|ENSEMBLE_\\w+");

    /// Maps with user-chosen keys. Elsewhere a key such as `secretName` only refers to a Secret.
    private static final Set<String> FREE_FORM = Set.of("config", "annotations", "data");

    private Redaction() {}

    /// Redacts a Kubernetes object in place.
    static JsonNode ofObject(JsonNode object) {
        return redact("", object);
    }

    /// Redacts the rest of each line after the name of a credential, and passwords in URLs.
    static String ofText(String text) {
        var result = new StringBuilder();
        Matcher setting = SETTING.matcher(text);
        int copied = 0;
        while (setting.find()) {
            if (setting.start() >= copied && isCredential(setting.group(1))) {
                result.append(text, copied, setting.end()).append(REDACTED);
                int end = text.indexOf('\n', setting.end());
                copied = end < 0 ? text.length() : end;
            }
        }
        result.append(text, copied, text.length());
        return PASSWORD_IN_URL.matcher(result).replaceAll("$1" + REDACTED + "@");
    }

    /// @param field name of the field that holds the node, or the list that the node is in
    private static JsonNode redact(String field, JsonNode node) {
        return switch (node) {
            case ObjectNode object -> redactFields(field, object);
            case ArrayNode list -> redactElements(field, list);
            case TextNode text -> TextNode.valueOf(ofText(text.asText()));
            default -> node;
        };
    }

    private static ObjectNode redactFields(String field, ObjectNode object) {
        // The annotation is a copy of the whole object.
        object.remove(List.of("managedFields", "kubectl.kubernetes.io/last-applied-configuration"));
        for (var entry : object.properties()) {
            boolean secret =
                    entry.getKey().equals("value")
                            ? isSecretPair(field, object.path("name").asText())
                            : FREE_FORM.contains(field) && isCredential(entry.getKey());
            entry.setValue(
                    secret ? TextNode.valueOf(REDACTED) : redact(entry.getKey(), entry.getValue()));
        }
        return object;
    }

    private static ArrayNode redactElements(String field, ArrayNode list) {
        boolean afterSecretOption = false;
        for (int i = 0; i < list.size(); i++) {
            String word = list.get(i).asText();
            list.set(
                    i, afterSecretOption ? TextNode.valueOf(REDACTED) : redact(field, list.get(i)));
            afterSecretOption = word.matches("-[\\w.-]+") && isCredential(word);
        }
        return list;
    }

    private static boolean isSecretPair(String field, String name) {
        return isCredential(name) || (field.equals("env") && !OWN_VARIABLE.matcher(name).matches());
    }

    private static boolean isCredential(String name) {
        return LiveKeys.isSecret(name) || CREDENTIAL.matcher(name).find();
    }
}
