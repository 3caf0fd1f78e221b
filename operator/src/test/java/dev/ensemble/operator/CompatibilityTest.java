package dev.ensemble.operator;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;

import dev.ensemble.operator.api.Ensemble;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import java.io.IOException;
import java.lang.reflect.Member;
import java.lang.reflect.Modifier;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/// Fails when something that a release published disappears: a public member of the API's classes,
/// a CRD field or a chart value.
///
/// Each jar in `src/test/resources/released` holds the API classes, CRDs and values schemas of one
/// release. `release/build frozen` writes it.
final class CompatibilityTest {
    private static final Path REPOSITORY = Path.of("..");
    private static final String API = Ensemble.class.getPackageName();

    static List<Path> releases() throws IOException {
        return list(Path.of("src/test/resources/released"));
    }

    @ParameterizedTest
    @MethodSource("releases")
    void publicMembersRemain(Path release) throws Exception {
        var released = new TreeSet<String>();
        var current = new TreeSet<String>();
        try (FileSystem jar = FileSystems.newFileSystem(release);
                var loader = new ReleaseLoader(release)) {
            for (Path file : list(jar.getPath(API.replace('.', '/')))) {
                String name = file.toString().replace('/', '.').replaceFirst("\\.class$", "");
                if (file.toString().endsWith(".class") && isPublic(loader.loadClass(name))) {
                    addMembers(loader.loadClass(name), released);
                    addMembers(Class.forName(name), current);
                }
            }
        }
        assertNothingLost(released, current);
    }

    @ParameterizedTest
    @MethodSource("releases")
    void crdFieldsRemain(Path release) throws IOException {
        try (FileSystem jar = FileSystems.newFileSystem(release)) {
            for (Path file : list(jar.getPath("crds"))) {
                assertNothingLost(crdFacts(file), crdFacts(REPOSITORY.resolve(file.toString())));
            }
        }
    }

    @ParameterizedTest
    @MethodSource("releases")
    void chartValuesRemain(Path release) throws IOException {
        try (FileSystem jar = FileSystems.newFileSystem(release)) {
            for (Path chart : list(jar.getPath("charts"))) {
                Path file = chart.resolve("values.schema.json");
                assertNothingLost(
                        valueFacts(file), valueFacts(REPOSITORY.resolve(file.toString())));
            }
        }
    }

    private static void assertNothingLost(Set<String> released, Set<String> current) {
        assertFalse(released.isEmpty());
        assertEquals(
                List.of(),
                released.stream().filter(each -> !current.contains(each)).toList(),
                "released, but missing or changed now");
    }

    private static boolean isPublic(Class<?> type) {
        return Modifier.isPublic(type.getModifiers())
                && (type.getEnclosingClass() == null || isPublic(type.getEnclosingClass()));
    }

    private static void addMembers(Class<?> type, Set<String> to) {
        to.add(type.toGenericString());
        to.add(type.getName() + " extends " + type.getGenericSuperclass());
        Stream.of(type.getGenericInterfaces())
                .forEach(each -> to.add(type.getName() + " implements " + each));
        Stream.of(type.getConstructors()).forEach(each -> to.add(each.toGenericString()));
        Stream.of(type.getFields()).forEach(each -> to.add(each.toGenericString()));
        Stream.of(type.getMethods())
                .filter(CompatibilityTest::isOurs)
                .forEach(each -> to.add(each.toGenericString()));
    }

    private static boolean isOurs(Member member) {
        return member.getDeclaringClass().getPackageName().equals(API);
    }

    private static Set<String> crdFacts(Path file) throws IOException {
        JsonNode spec = read(file).path("spec");
        String kind = spec.at("/names/kind").asText();
        var facts = new TreeSet<String>();
        spec.at("/names/shortNames").forEach(name -> facts.add(kind + " is short " + name));
        for (JsonNode version : spec.path("versions")) {
            String name = kind + "/" + version.path("name").asText();
            version.path("subresources")
                    .fieldNames()
                    .forEachRemaining(each -> facts.add(name + " has subresource " + each));
            addFields(name, version.at("/schema/openAPIV3Schema"), facts);
        }
        return facts;
    }

    private static Set<String> valueFacts(Path file) throws IOException {
        var facts = new TreeSet<String>();
        addFields("values", read(file), facts);
        return facts;
    }

    /// Adds what users of a schema rely on: each field, its type and values, and that it is
    /// optional.
    private static void addFields(String path, JsonNode schema, Set<String> to) {
        to.add(path + " has type " + schema.path("type").asText("any"));
        schema.path("enum").forEach(value -> to.add(path + " accepts " + value));
        List<String> required =
                schema.path("required").valueStream().map(JsonNode::asText).toList();
        for (var field : schema.path("properties").properties()) {
            // Only the operator writes a status.
            if (!required.contains(field.getKey()) && !path.contains(".status")) {
                to.add(path + "." + field.getKey() + " is optional");
            }
            addFields(path + "." + field.getKey(), field.getValue(), to);
        }
        for (String elements : List.of("items", "additionalProperties")) {
            if (schema.path(elements).isObject()) {
                addFields(path + "[]", schema.path(elements), to);
            }
        }
    }

    private static JsonNode read(Path file) throws IOException {
        return new YAMLMapper().readTree(Files.readString(file));
    }

    private static List<Path> list(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            List<Path> all = files.sorted().toList();
            assertFalse(all.isEmpty(), directory + " is empty");
            return all;
        }
    }

    /// Loads the API from a release, and its libraries from this build.
    private static final class ReleaseLoader extends URLClassLoader {
        ReleaseLoader(Path jar) throws IOException {
            super(new URL[] {jar.toUri().toURL()}, CompatibilityTest.class.getClassLoader());
        }

        @Override
        protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
            if (!name.startsWith(API + ".")) {
                return super.loadClass(name, resolve);
            }
            Class<?> loaded = findLoadedClass(name);
            return loaded != null ? loaded : findClass(name);
        }
    }
}
