package dev.ensemble.cli.local;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.cfg.MapperConfig;
import com.fasterxml.jackson.databind.exc.InvalidFormatException;
import com.fasterxml.jackson.databind.exc.MismatchedInputException;
import com.fasterxml.jackson.databind.exc.UnrecognizedPropertyException;
import com.fasterxml.jackson.databind.introspect.Annotated;
import com.fasterxml.jackson.databind.introspect.JacksonAnnotationIntrospector;
import com.fasterxml.jackson.dataformat.yaml.YAMLFactory;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.EnsembleSpec;
import dev.ensemble.operator.api.SpecRules;
import dev.ensemble.server.files.TextFile;
import dev.ensemble.server.tool.common.CommandFailure;

import io.fabric8.kubernetes.api.model.HasMetadata;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// An `Ensemble` read from a YAML file and checked without an API server.
record EnsembleFile(String name, EnsembleSpec spec) {
    private static final ObjectMapper YAML =
            new ObjectMapper(new YAMLFactory())
                    .enable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                    .setAnnotationIntrospector(new StrictSpec());

    private static final Pattern POSITION = Pattern.compile(", line (\\d+), column");

    /// The API classes ignore unknown fields, which a newer CRD may add. In a user's file, however,
    /// an unknown spec field is a typo.
    private static final class StrictSpec extends JacksonAnnotationIntrospector {
        private static final long serialVersionUID = 1;

        @Override
        public JsonIgnoreProperties.Value findPropertyIgnoralByName(
                MapperConfig<?> config, Annotated element) {
            JsonIgnoreProperties.Value declared = super.findPropertyIgnoralByName(config, element);
            return Metadata.class.equals(element.getRawType())
                    ? declared
                    : declared.withoutIgnoreUnknown();
        }
    }

    /// The YAML document. Component names are Kubernetes' field names.
    record Document(
            @Nullable String apiVersion,
            @Nullable String kind,
            @Nullable Metadata metadata,
            @Nullable EnsembleSpec spec) {}

    @JsonIgnoreProperties(ignoreUnknown = true)
    record Metadata(@Nullable String name) {}

    /// Returns the Ensemble in the file.
    ///
    /// @throws CommandFailure if the file is invalid; the message names the field and its valid
    ///   values
    static EnsembleFile read(Path file) {
        return parse(file.toString(), text(file));
    }

    /// Returns the text of a YAML file with plain spaces in place of no-break spaces, which text
    /// copied from a web page contains.
    ///
    /// @throws CommandFailure if the file cannot be read
    static String text(Path file) {
        try {
            return TextFile.read(file).replace('\u00a0', ' ');
        } catch (IOException e) {
            throw new CommandFailure("cannot read " + file, e);
        }
    }

    static EnsembleFile parse(String file, String text) {
        Document document;
        try {
            rejectInvalidCharacters(file, text);
            document = YAML.readValue(text, Document.class);
        } catch (JsonProcessingException e) {
            throw new CommandFailure(file + ": " + describe(e));
        }
        if (document == null) {
            throw new CommandFailure(file + " is empty; expected an Ensemble");
        }
        if (!HasMetadata.getApiVersion(Ensemble.class).equals(document.apiVersion())) {
            throw new CommandFailure(
                    "%s: apiVersion: '%s' is invalid; expected ensemble.dev/v1alpha1"
                            .formatted(file, document.apiVersion()));
        }
        if (!"Ensemble".equals(document.kind())) {
            throw new CommandFailure(
                    "%s: kind: '%s' is invalid; expected Ensemble"
                            .formatted(file, document.kind()));
        }
        Metadata metadata = document.metadata();
        if (metadata == null || metadata.name() == null) {
            throw new CommandFailure(file + ": metadata.name is missing");
        }
        EnsembleSpec spec = document.spec() == null ? EnsembleSpec.defaults() : document.spec();
        return new EnsembleFile(metadata.name(), spec).checked(file);
    }

    /// Rejects invalid UTF-8, except in comments, because it would silently change a name or value.
    private static void rejectInvalidCharacters(String file, String text)
            throws JsonProcessingException {
        if (text.indexOf(TextFile.INVALID) < 0) {
            return;
        }
        try (JsonParser parser = YAML.createParser(text)) {
            while (parser.nextToken() != null) {
                String found = parser.getText();
                if (found != null && found.indexOf(TextFile.INVALID) >= 0) {
                    throw new CommandFailure(
                            "%s, line %d: a character is not valid UTF-8; save the file as UTF-8"
                                    .formatted(file, parser.currentTokenLocation().getLineNr()));
                }
            }
        } catch (JsonProcessingException e) {
            throw e;
        } catch (IOException e) {
            throw new IllegalStateException("a text has no I/O", e);
        }
    }

    /// Returns this Ensemble if its spec is valid.
    ///
    /// @param source file or option that the spec came from, for the message
    EnsembleFile checked(String source) {
        List<SpecRules.Problem> problems = SpecRules.problems(name, spec);
        if (!problems.isEmpty()) {
            throw new CommandFailure(
                    problems.stream()
                            .map(problem -> source + ": " + problem)
                            .collect(Collectors.joining("\n")));
        }
        return this;
    }

    private static String describe(JsonProcessingException e) {
        String where = e.getLocation() == null ? "" : " (line " + e.getLocation().getLineNr() + ")";
        return switch (e) {
            case UnrecognizedPropertyException unknown ->
                    "%s: unknown field%s; known fields: %s"
                            .formatted(
                                    path(unknown),
                                    where,
                                    unknown.getKnownPropertyIds().stream()
                                            .map(Object::toString)
                                            .sorted()
                                            .collect(Collectors.joining(", ")));
            case InvalidFormatException invalid ->
                    "%s: '%s' is invalid%s; expected %s"
                            .formatted(
                                    path(invalid),
                                    invalid.getValue(),
                                    where,
                                    validValues(invalid.getTargetType()));
            case MismatchedInputException mismatched when !mismatched.getPath().isEmpty() ->
                    "%s: wrong type%s; expected %s"
                            .formatted(
                                    path(mismatched),
                                    where,
                                    validValues(mismatched.getTargetType()));
            case MismatchedInputException _ ->
                    "not an Ensemble: expected fields such as 'kind: Ensemble', with a space after"
                            + " each colon"
                            + where;
            case JsonMappingException other when !other.getPath().isEmpty() ->
                    path(other) + ": " + firstLine(other) + where;
            default -> "invalid YAML: " + yamlProblem(e);
        };
    }

    private static String validValues(@Nullable Class<?> type) {
        if (type == null || type.isRecord() || Map.class.isAssignableFrom(type)) {
            return "fields with values";
        }
        if (List.class.isAssignableFrom(type)) {
            return "a list";
        }
        if (type == String.class) {
            return "a text";
        }
        if (type.isEnum()) {
            return Arrays.stream(type.getEnumConstants())
                    .map(Object::toString)
                    .collect(Collectors.joining(", "));
        }
        if (type == Integer.class) {
            return "an integer";
        }
        return type == Boolean.class ? "true or false" : type.getSimpleName();
    }

    private static String path(JsonMappingException e) {
        return e.getPath().stream()
                .map(part ->
                        part.getFieldName() == null
                                ? "[" + part.getIndex() + "]"
                                : part.getFieldName())
                .collect(Collectors.joining("."))
                .replace(".[", "[");
    }

    /// Returns what the YAML parser was doing, what it found, and the line number. The parser's
    /// message has these on separate lines, between indented excerpts of the file. Its last
    /// position is that of the error.
    private static String yamlProblem(JsonProcessingException e) {
        String message = e.getOriginalMessage();
        String problem =
                message.lines()
                        .filter(line -> !line.startsWith(" "))
                        .collect(Collectors.joining(", "));
        return POSITION.matcher(message)
                .results()
                .reduce((_, last) -> last)
                .map(position -> problem + " (line " + position.group(1) + ")")
                .orElse(problem);
    }

    private static String firstLine(JsonProcessingException e) {
        return e.getOriginalMessage().lines().findFirst().orElse("");
    }
}
