package dev.ensemble.operator.api;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.ByteArrayOutputStream;
import java.lang.reflect.Modifier;
import java.lang.reflect.RecordComponent;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

import javax.tools.ToolProvider;

final class BuildersTest {
    private static final String PACKAGE = Ensemble.class.getPackageName();

    @Test
    void everyPublicRecordHasABuilderWithAllComponents() throws Exception {
        List<Class<?>> records = new ArrayList<>();
        try (Stream<Path> files = Files.list(Path.of("src/main/java", PACKAGE.replace('.', '/')))) {
            for (Path file : files.toList()) {
                String name = file.getFileName().toString().replace(".java", "");
                if (!name.equals("package-info")) {
                    addPublicRecords(Class.forName(PACKAGE + "." + name), records);
                }
            }
        }
        assertTrue(records.contains(EnsembleSpec.Storage.class), records::toString);
        for (Class<?> type : records) {
            // If this class is not found, add the record to Builders.
            Class<?> builder = Class.forName(type.getName().replace("$", "") + "Builder");
            for (RecordComponent component : type.getRecordComponents()) {
                String name = component.getName();
                String method = "with" + Character.toUpperCase(name.charAt(0)) + name.substring(1);
                assertEquals(
                        builder, builder.getMethod(method, component.getType()).getReturnType());
            }
        }
    }

    @Test
    void bootstrapKeepsItsReleasedConstructors() {
        var released = new EnsembleSpec.Bootstrap(null, null, true);
        assertEquals(released, new EnsembleSpecBootstrapBuilder(null, null, true).build());

        var copy = new EnsembleSpec.FromVolume("orders-copy", null);
        var changed = EnsembleSpecBootstrapBuilder.builder(released).withFromVolume(copy).build();
        assertEquals(new EnsembleSpec.Bootstrap(null, null, true, copy), changed);
        assertEquals(changed, EnsembleSpecBootstrapBuilder.builder(changed).build());
    }

    @Test
    void exampleInTheManualWorksWithJava17(@TempDir Path directory) throws Exception {
        String page = Files.readString(Path.of("../../docs/install.md"));
        int start = page.indexOf("Ensemble orders = ");
        Path source =
                Files.writeString(
                        directory.resolve("Example.java"),
                        """
                        import dev.ensemble.operator.api.*;
                        public class Example {
                            public static Ensemble[] run() { %s return new Ensemble[] {orders, paused}; }
                        }
                        """
                                .formatted(page.substring(start, page.indexOf("```", start))));
        var errors = new ByteArrayOutputStream();
        int code =
                ToolProvider.getSystemJavaCompiler()
                        .run(null, null, errors, "--release", "17", source.toString());
        assertEquals(0, code, () -> errors.toString(StandardCharsets.UTF_8));

        try (var loader = new URLClassLoader(new URL[] {directory.toUri().toURL()})) {
            var built = (Ensemble[]) loader.loadClass("Example").getMethod("run").invoke(null);
            Ensemble orders = built[0];
            assertEquals("orders", orders.getMetadata().getName());
            assertEquals(Map.of(), orders.getMetadata().getLabels());
            assertEquals(5, orders.getSpec().replicas());
            assertEquals(new EnsembleSpec.Observers(2, 101), orders.getSpec().observers());
            assertFalse(orders.getSpec().paused());

            Ensemble paused = built[1];
            assertEquals("shop", paused.getMetadata().getNamespace());
            assertEquals(Map.of("team", "payments"), paused.getMetadata().getLabels());
            assertEquals(5, paused.getSpec().replicas());
            assertTrue(paused.getSpec().paused());
        }
    }

    private static void addPublicRecords(Class<?> type, List<Class<?>> to) {
        if (Modifier.isPublic(type.getModifiers()) && !type.isAnnotationPresent(Internal.class)) {
            if (type.isRecord()) {
                to.add(type);
            }
            Stream.of(type.getDeclaredClasses()).forEach(nested -> addPublicRecords(nested, to));
        }
    }
}
