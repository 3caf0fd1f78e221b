package dev.ensemble.operator.kube;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.deser.BeanDeserializerModifier;
import com.fasterxml.jackson.databind.deser.std.DelegatingDeserializer;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.plan.ConditionReason;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.client.CustomResource;
import io.javaoperatorsdk.operator.api.reconciler.UpdateControl;

import java.io.IOException;
import java.time.Clock;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;

/// Isolates a custom resource that cannot be deserialized.
///
/// One such resource would fail the whole list of its kind and stop the informer for all
/// namespaces. Instead, [#module] reads it without its spec and records the cause in an annotation
/// that exists only in memory. Controllers then [#report] it and change nothing else.
public final class UnreadableResources {
    private static final String PROBLEM = "ensemble.dev/unreadable";
    private static final String SPEC = "spec";
    private static final String STATUS = "status";

    /// Far above any pod template, and far below what overflows the stack of recursive code.
    private static final int MAX_DEPTH = 100;

    private static final int MAX_MESSAGE_LENGTH = 500;
    private static final ObjectMapper JSON = new ObjectMapper();

    private UnreadableResources() {}

    /// Returns the Jackson module for the operator's client.
    public static SimpleModule module() {
        return new SimpleModule(UnreadableResources.class.getName())
                .setDeserializerModifier(new Modifier());
    }

    public static boolean isUnreadable(HasMetadata resource) {
        return ClusterSnapshot.annotation(resource, PROBLEM) != null;
    }

    /// Throws if a resource that another one depends on is unreadable, because defaults must not
    /// stand in for its spec.
    static <T extends HasMetadata> T requireReadable(T resource) {
        if (isUnreadable(resource)) {
            throw new IllegalStateException(
                    "%s %s: %s"
                            .formatted(
                                    resource.getKind(),
                                    resource.getMetadata().getName(),
                                    ClusterSnapshot.annotation(resource, PROBLEM)));
        }
        return resource;
    }

    /// Replaces the conditions of an unreadable resource by `SpecValid=False`, and keeps the rest
    /// of its status. A status that cannot be read either is left as it is.
    public static <S, T extends CustomResource<?, S>> UpdateControl<T> report(
            T resource, Class<S> statusType, Clock clock) {
        String problem = Objects.requireNonNull(ClusterSnapshot.annotation(resource, PROBLEM));
        if (problem.startsWith(STATUS)) {
            return UpdateControl.noUpdate();
        }
        ObjectNode status =
                resource.getStatus() == null
                        ? JSON.createObjectNode()
                        : JSON.valueToTree(resource.getStatus());
        Long generation = resource.getMetadata().getGeneration();
        JsonNode first = status.at("/conditions/0");
        if (first.path("message").asText().equals(problem)
                && Objects.equals(status.path("observedGeneration").asLong(), generation)) {
            return UpdateControl.noUpdate();
        }
        status.put("observedGeneration", generation);
        if (resource instanceof Ensemble) {
            status.put("phase", ConditionReason.Invalid.name());
        }
        ArrayNode conditions = status.putArray("conditions");
        for (String type : List.of("Ready", "SpecValid", "Stalled")) {
            conditions
                    .addObject()
                    .put("type", type)
                    .put("status", type.equals("Stalled") ? "True" : "False")
                    .put("reason", ConditionReason.Invalid.name())
                    .put("message", problem)
                    .put("observedGeneration", generation)
                    .put(
                            "lastTransitionTime",
                            clock.instant().truncatedTo(ChronoUnit.SECONDS).toString());
        }
        return UpdateControl.patchStatus(
                StatusPatch.of(resource, JSON.convertValue(status, statusType)));
    }

    private static final class Modifier extends BeanDeserializerModifier {
        private static final long serialVersionUID = 1;

        @Override
        public JsonDeserializer<?> modifyDeserializer(
                DeserializationConfig config, BeanDescription type, JsonDeserializer<?> strict) {
            return CustomResource.class.isAssignableFrom(type.getBeanClass())
                    ? new Lenient(strict)
                    : strict;
        }
    }

    private static final class Lenient extends DelegatingDeserializer {
        private static final long serialVersionUID = 1;

        Lenient(JsonDeserializer<?> strict) {
            super(strict);
        }

        @Override
        protected JsonDeserializer<?> newDelegatingInstance(JsonDeserializer<?> strict) {
            return new Lenient(strict);
        }

        /// Jackson builds a tree without recursion, so any depth is safe up to the binding.
        @Override
        public Object deserialize(JsonParser parser, DeserializationContext context)
                throws IOException {
            ObjectNode resource = context.readValue(parser, ObjectNode.class);
            for (String part : List.of(SPEC, STATUS)) {
                if (isDeeperThan(resource.path(part), MAX_DEPTH)) {
                    drop(
                            resource,
                            part,
                            part + " is nested more than " + MAX_DEPTH + " levels deep");
                }
            }
            while (true) {
                try (JsonParser tree = resource.traverse(parser.getCodec())) {
                    tree.nextToken();
                    return _delegatee.deserialize(tree, context);
                } catch (JsonMappingException e) {
                    String part =
                            e.getPath().isEmpty() ? "" : e.getPath().getFirst().getFieldName();
                    if (!(SPEC.equals(part) || STATUS.equals(part)) || !resource.has(part)) {
                        throw e;
                    }
                    drop(resource, part, path(e) + " cannot be read: " + e.getOriginalMessage());
                }
            }
        }

        private static void drop(ObjectNode resource, String part, String problem) {
            resource.remove(List.of(SPEC, part));
            resource.withObject("/metadata/annotations")
                    .put(
                            PROBLEM,
                            problem.substring(0, Math.min(problem.length(), MAX_MESSAGE_LENGTH)));
        }

        private static boolean isDeeperThan(JsonNode node, int levels) {
            for (JsonNode child : node) {
                if (levels == 0 || isDeeperThan(child, levels - 1)) {
                    return true;
                }
            }
            return false;
        }

        private static String path(JsonMappingException e) {
            return e.getPath().stream()
                    .map(each ->
                            each.getFieldName() == null
                                    ? "[" + each.getIndex() + "]"
                                    : "." + each.getFieldName())
                    .collect(Collectors.joining())
                    .substring(1);
        }
    }
}
