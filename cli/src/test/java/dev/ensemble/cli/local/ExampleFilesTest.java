package dev.ensemble.cli.local;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.ensemble.server.config.Config;
import dev.ensemble.server.container.ImageConfig;
import dev.ensemble.server.container.Variables;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.yaml.snakeyaml.Yaml;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.stream.Stream;

/// Reads the configuration files in `examples/` with the product's own parsers.
final class ExampleFilesTest {
    private static final Path EXAMPLES = Path.of("..", "examples");

    @Test
    void everyEnsembleIsValid() throws Exception {
        try (Stream<Path> files = Files.list(EXAMPLES.resolve("kubernetes"))) {
            List<String> names =
                    files.sorted()
                            .flatMap(file ->
                                    Stream.of(EnsembleFile.text(file).split("(?m)^---$", -1))
                                            .filter(text -> text.contains("\nkind: Ensemble\n"))
                                            .map(text ->
                                                    EnsembleFile.parse(file.toString(), text)
                                                            .name()))
                            .toList();
            assertEquals(List.of("migrated", "minimal", "orders", "shared", "secure"), names);
        }
    }

    @Test
    void hostConfigurationCausesNoWarning() throws Exception {
        Config config = Config.load(EXAMPLES.resolve("hosts/zoo.cfg"), OptionalInt.of(2));
        assertEquals(List.of(), config.warnings());
    }

    @Test
    void eachComposeServiceIsTheMemberOfItsName(@TempDir Path root) throws Exception {
        Map<String, Map<String, Map<String, Object>>> compose =
                new Yaml().load(Files.readString(EXAMPLES.resolve("compose.yaml")));
        var services = Objects.requireNonNull(compose.get("services"));
        assertEquals(3, services.size());
        for (var service : services.entrySet()) {
            var environment = new HashMap<String, String>();
            ((Map<?, ?>) Objects.requireNonNull(service.getValue().get("environment")))
                    .forEach((name, value) -> environment.put("" + name, "" + value));
            var image = new ImageConfig(new Variables(environment), root);
            Files.createDirectories(image.dataDir());
            Files.writeString(image.file(), Objects.requireNonNull(image.text()));
            Config config =
                    Config.load(image.file(), OptionalInt.of(Integer.parseInt(image.myid())));
            assertEquals(
                    service.getKey() + ":2888:3888:participant;0.0.0.0:2181", config.self().text());
        }
    }
}
