package dev.ensemble.operator.resources;

import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.exc.UnrecognizedPropertyException;
import com.fasterxml.jackson.databind.introspect.Annotated;
import com.fasterxml.jackson.databind.introspect.JacksonAnnotationIntrospector;

import org.jspecify.annotations.Nullable;

import java.util.Map;
import java.util.stream.Collectors;

/// Converts the free-form parts of a spec to Kubernetes' types. The CRD accepts any field there,
/// but the API server would reject the generated object, so an unknown field is an invalid spec.
public final class FreeFormFields {
    private static final ObjectMapper STRICT =
            new ObjectMapper().setAnnotationIntrospector(new WithoutCatchAll());

    private FreeFormFields() {}

    /// Hides the setter by which Fabric8's classes accept unknown fields.
    private static final class WithoutCatchAll extends JacksonAnnotationIntrospector {
        private static final long serialVersionUID = 1;

        @Override
        public Boolean hasAnySetter(Annotated member) {
            return false;
        }
    }

    /// Returns a part of the spec as an object of Kubernetes' model; null if it is not given.
    ///
    /// @param field path of that part in the spec, for the error message
    /// @throws InvalidSpecException if a field is unknown or has the wrong type
    public static <T> @Nullable T parse(
            String field, @Nullable Map<String, Object> given, Class<T> type)
            throws InvalidSpecException {
        if (given == null) {
            return null;
        }
        try {
            return STRICT.convertValue(given, type);
        } catch (IllegalArgumentException e) {
            throw new InvalidSpecException(field + path(e.getCause()), problem(e.getCause(), type));
        }
    }

    private static String problem(@Nullable Throwable cause, Class<?> type) {
        if (!(cause instanceof UnrecognizedPropertyException unknown)) {
            return "has the wrong type for this %s field".formatted(type.getSimpleName());
        }
        return unknown.getPropertyName().startsWith("$")
                ? "patch directives are not supported; set a field to null to remove it"
                : "unknown field of %s; check the spelling"
                        .formatted(unknown.getReferringClass().getSimpleName());
    }

    private static String path(@Nullable Throwable cause) {
        return cause instanceof JsonMappingException mapping
                ? mapping.getPath().stream()
                        .map(each ->
                                each.getFieldName() == null
                                        ? "[" + each.getIndex() + "]"
                                        : "." + each.getFieldName())
                        .collect(Collectors.joining())
                : "";
    }
}
