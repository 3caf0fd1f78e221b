package dev.ensemble.operator.api;

import com.fasterxml.jackson.annotation.JsonClassDescription;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;

import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Required;
import io.fabric8.generator.annotation.Size;

import org.jspecify.annotations.Nullable;

/// Reference to an [Ensemble] in the namespace of the referring resource.
///
/// Earlier releases had the field `ensemble` with the name alone. It stays valid, and both may be
/// set if they agree.
@JsonInclude(JsonInclude.Include.NON_NULL)
@JsonClassDescription("Reference to an Ensemble in the same namespace.")
@JsonIgnoreProperties(ignoreUnknown = true)
public record LocalEnsembleRef(
        @JsonPropertyDescription("Name of the Ensemble.")
                @Required
                @Size(min = 1, max = 45)
                @Pattern(LocalEnsembleRef.DNS_LABEL)
                String name) {
    /// Pattern of the name of an Ensemble or namespace. The operator puts these names into URLs.
    static final String DNS_LABEL = "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$";

    static final String RULE =
            "has(self.ensembleRef) ? (!has(self.ensemble) || self.ensemble =="
                    + " self.ensembleRef.name) : has(self.ensemble)";
    static final String MESSAGE =
            "spec.ensembleRef is required: the Ensemble in the same namespace, such as {name:"
                    + " orders}";
    static final String EARLIER = "Deprecated form of ensembleRef: just the name.";

    /// Returns the name, from either of the two fields; empty if neither is set.
    static String name(@Nullable String earlier, @Nullable LocalEnsembleRef reference) {
        return reference != null ? reference.name() : earlier != null ? earlier : "";
    }
}
