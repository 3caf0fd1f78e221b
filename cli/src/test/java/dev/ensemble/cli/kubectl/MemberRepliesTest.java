package dev.ensemble.cli.kubectl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;

import dev.ensemble.operator.memberclient.MemberStatus;
import dev.ensemble.operator.memberclient.MirrorStatus;
import dev.ensemble.server.admin.api.AdminJson.MirrorState;
import dev.ensemble.server.admin.api.StatusJson;

import org.junit.jupiter.api.Test;

import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The operator does not depend on the server, so it redeclares the responses that it reads. It
/// ignores unknown fields, and would silently read null or zero for a renamed one.
final class MemberRepliesTest {
    @Test
    void serverSendsEveryFieldThatTheOperatorReads() {
        assertProvides("status", StatusJson.class, MemberStatus.class);
        assertProvides("mirror", MirrorState.class, MirrorStatus.class);
    }

    private static void assertProvides(String path, Type sent, Type read) {
        if (read instanceof ParameterizedType list && sent instanceof ParameterizedType sentList) {
            assertProvides(
                    path + "[]",
                    sentList.getActualTypeArguments()[0],
                    list.getActualTypeArguments()[0]);
        } else if (read instanceof Class<?> copy
                && copy.isRecord()
                && sent instanceof Class<?> original
                && original.isRecord()) {
            Map<String, Type> fields =
                    Stream.of(original.getRecordComponents())
                            .collect(
                                    Collectors.toMap(
                                            RecordComponent::getName,
                                            RecordComponent::getGenericType));
            for (RecordComponent field : copy.getRecordComponents()) {
                String name = path + "." + field.getName();
                Type type = fields.get(field.getName());
                assertNotNull(type, "the server does not send " + name);
                assertProvides(name, type, field.getGenericType());
            }
        } else if (!(isInteger(sent) && (isInteger(read) || read == double.class))) {
            assertEquals(sent, read, path);
        }
    }

    private static boolean isInteger(Type type) {
        return Set.<Type>of(int.class, Integer.class, long.class, Long.class).contains(type);
    }
}
