package dev.ensemble.operator.api;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.annotation.JsonAnySetter;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.ObjectMapper;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.lang.reflect.RecordComponent;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/// A newer CRD may add a field with a default, and a newer operator a field of the status. Programs
/// built with these classes must still read such a resource.
final class UnknownFieldsTest {
    private static final ObjectMapper JSON = new ObjectMapper();

    @Test
    void unknownFieldsAreSkipped() throws JsonProcessingException {
        Ensemble read =
                JSON.readValue(
                        """
                        {"new": 1, "spec": {"replicas": 5, "new": 1, "update": {"new": {"a": 1}},
                           "podTemplate": {"new": 1, "spec": {"hostNetwork": false}}},
                         "status": {"new": [1], "phase": "Running"}}
                        """,
                        Ensemble.class);
        assertEquals(5, read.getSpec().replicas());
        assertEquals("Running", read.getStatus().phase());
        assertTrue(JSON.writeValueAsString(read).contains("\"hostNetwork\":false"));
    }

    @ParameterizedTest
    @ValueSource(
            classes = {
                Ensemble.class,
                EnsembleBackup.class,
                EnsembleBackupSchedule.class,
                EnsembleMigration.class,
                EnsembleRecovery.class,
                EnsembleZnode.class
            })
    void everyTypeOfAResourceAcceptsUnknownFields(Class<?> resource) {
        Set<Class<?>> types = new HashSet<>(Set.of(resource));
        collectRecords(JSON.constructType(resource.getGenericSuperclass()), types);
        assertTrue(types.size() >= 3, types::toString);
        assertEquals(
                List.of(), types.stream().filter(each -> !acceptsUnknownFields(each)).toList());
    }

    private static void collectRecords(JavaType type, Set<Class<?>> found) {
        type.getBindings().getTypeParameters().forEach(each -> collectRecords(each, found));
        if (type.isRecordType() && found.add(type.getRawClass())) {
            for (RecordComponent each : type.getRawClass().getRecordComponents()) {
                collectRecords(JSON.constructType(each.getGenericType()), found);
            }
        }
    }

    private static boolean acceptsUnknownFields(Class<?> type) {
        JsonIgnoreProperties declared = type.getAnnotation(JsonIgnoreProperties.class);
        return (declared != null && declared.ignoreUnknown())
                || Arrays.stream(type.getDeclaredFields())
                        .anyMatch(each -> each.isAnnotationPresent(JsonAnySetter.class));
    }
}
