package dev.ensemble.operator.api;

import com.fasterxml.jackson.annotation.JsonClassDescription;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;

import io.fabric8.generator.annotation.Required;
import io.fabric8.generator.annotation.Size;
import io.fabric8.generator.annotation.ValidationRule;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Map;

/// A label selector for namespaces, with the fields and the meaning of Kubernetes' `LabelSelector`.
@JsonInclude(JsonInclude.Include.NON_NULL)
@JsonClassDescription(
        "Selects namespaces by their labels. All of matchLabels and matchExpressions must match. An"
                + " empty selector selects all namespaces.")
@JsonIgnoreProperties(ignoreUnknown = true)
public record NamespaceSelector(
        @JsonPropertyDescription(
                        "Labels that a namespace must have, such as kubernetes.io/metadata.name:"
                                + " shop.")
                @Nullable Map<String, String> matchLabels,
        @JsonPropertyDescription("Conditions for labels.") @Size(max = 32)
                @Nullable List<Expression> matchExpressions) {

    /// Returns whether a namespace with these labels is selected.
    public boolean selects(Map<String, String> labels) {
        return (matchLabels == null || labels.entrySet().containsAll(matchLabels.entrySet()))
                && (matchExpressions == null
                        || matchExpressions.stream().allMatch(each -> each.holds(labels)));
    }

    @JsonInclude(JsonInclude.Include.NON_NULL)
    @JsonClassDescription("Condition for a label.")
    @ValidationRule(
            value =
                    "(self.operator in ['In', 'NotIn']) == (has(self.values) && size(self.values) >"
                            + " 0)",
            message = "operators In and NotIn need values, Exists and DoesNotExist have none")
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record Expression(
            @JsonPropertyDescription("Name of the label.") @Required @Size(min = 1, max = 317)
                    String key,
            @JsonPropertyDescription("In, NotIn, Exists or DoesNotExist.") @Required
                    Operator operator,
            @JsonPropertyDescription("Values for In and NotIn.") @Size(max = 64)
                    @Nullable List<String> values) {
        private boolean holds(Map<String, String> labels) {
            String value = labels.get(key);
            return switch (operator) {
                case In -> value != null && values != null && values.contains(value);
                case NotIn -> value == null || values == null || !values.contains(value);
                case Exists -> value != null;
                case DoesNotExist -> value == null;
            };
        }
    }

    /// Operators of an expression. The names are those of Kubernetes.
    public enum Operator {
        In,
        NotIn,
        Exists,
        DoesNotExist
    }
}
