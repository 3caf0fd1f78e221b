package dev.ensemble.operator.kube;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.ConfigMapBuilder;
import io.javaoperatorsdk.operator.processing.event.Event;
import io.javaoperatorsdk.operator.processing.event.ResourceID;
import io.javaoperatorsdk.operator.processing.event.source.Cache;
import io.javaoperatorsdk.operator.processing.event.source.controller.ResourceEvent;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

final class RecreatedResourcesTest {
    private final Map<ResourceID, ConfigMap> present = new HashMap<>();
    private final List<Runnable> postponed = new ArrayList<>();
    private final List<Event> events = new ArrayList<>();

    private final Cache<ConfigMap> cache =
            new Cache<>() {
                @Override
                public Optional<ConfigMap> get(ResourceID id) {
                    return Optional.ofNullable(present.get(id));
                }

                @Override
                public Stream<ResourceID> keys() {
                    return present.keySet().stream();
                }

                @Override
                public Stream<ConfigMap> list(Predicate<ConfigMap> predicate) {
                    return present.values().stream().filter(predicate);
                }
            };

    private static ConfigMap resource(String uid) {
        return new ConfigMapBuilder()
                .withNewMetadata()
                .withName("orders")
                .withNamespace("shop")
                .withUid(uid)
                .endMetadata()
                .build();
    }

    private void delete(String uid) {
        var source = new RecreatedResources<>(cache, postponed::add);
        source.setEventHandler(events::add);
        source.onResourceDeleted(resource(uid));
    }

    @Test
    void resourceThatExistsAgainIsReconciled() {
        delete("1");
        assertEquals(List.of(), events);
        ConfigMap next = resource("2");
        present.put(ResourceID.fromResource(next), next);
        postponed.forEach(Runnable::run);
        assertEquals(1, events.size());
        assertEquals(Optional.of(next), ((ResourceEvent) events.getFirst()).getResource());
    }

    @Test
    void deletedResourceIsLeftAlone() {
        delete("1");
        postponed.forEach(Runnable::run);
        assertEquals(List.of(), events);
    }
}
