package dev.ensemble.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.UTF_8;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/// Tests the decisions of `images/build` on an arm64 Mac. The programs that it calls are fakes that
/// record their arguments, so nothing is built or downloaded.
final class ImagesBuildTest {
    @TempDir private Path checkout;

    @BeforeEach
    void createCheckout() throws IOException {
        for (String file :
                List.of(
                        "pom.xml",
                        "images/build",
                        "images/pom.xml",
                        "release/common.sh",
                        "release/common.options",
                        "server/pom.xml",
                        "server/member.options")) {
            Files.createDirectories(checkout.resolve(file).getParent());
            Files.copy(Path.of("..", file), checkout.resolve(file));
        }
        for (String module : List.of("server/devtools", "operator", "operator/api")) {
            Files.createDirectories(checkout.resolve(module + "/src/main"));
            Files.writeString(checkout.resolve(module + "/pom.xml"), "");
        }
        fake("bin/uname", "[ \"$1\" = -s ] && echo Darwin || echo arm64");
        fake("bin/curl", "printf 000");
        fake("bin/docker", "echo docker \"$@\" >>calls");
        fake(
                "bin/mvn",
                "echo mvn \"$@\" >>calls; touch images/target/ensemble-server.tar"
                        + " images/target/ensemble-operator.tar");
        fake("images/base", "touch \"$1\"");
    }

    @ParameterizedTest
    @CsvSource({
        "200, -Dbase=gcr.io/distroless/",
        "401, -Dbase=gcr.io/distroless/",
        "403, -Dbase=tar://",
        "000, -Dbase=tar://"
    })
    void usesThePublicBaseIfItsRegistryReplies(String status, String base) throws Exception {
        fake("bin/curl", "printf " + status);
        build();
        assertTrue(calls().contains(base), calls());
    }

    @Test
    void linksTheRuntimeInALinuxContainerOfTheSameArchitecture() throws Exception {
        build();
        assertTrue(calls().contains("docker run --rm --platform linux/arm64 "), calls());
        assertTrue(calls().contains("images/build --layers"), calls());
        assertTrue(calls().contains("-Darch=arm64"), calls());
        assertTrue(calls().strip().endsWith("/images/target"), "where the cluster tests look");
    }

    @Test
    void reportsASourceThatIsNewerThanTheImages() throws Exception {
        build();
        assertEquals("", build("--changed"));
        Files.setLastModifiedTime(
                checkout.resolve("operator/api/src/main"),
                FileTime.from(Instant.now().plusSeconds(60)));
        assertEquals("operator/api/src/main\n", build("--changed"));
    }

    private String calls() throws IOException {
        return Files.readString(checkout.resolve("calls"));
    }

    private void fake(String program, String script) throws IOException {
        Path file = checkout.resolve(program);
        Files.createDirectories(file.getParent());
        Files.writeString(file, "#!/bin/sh\n" + script + "\n");
        assertTrue(file.toFile().setExecutable(true));
    }

    private String build(String... arguments) throws Exception {
        var command = new ArrayList<>(List.of(checkout.resolve("images/build").toString()));
        command.addAll(List.of(arguments));
        var builder = new ProcessBuilder(command).redirectErrorStream(true);
        builder.environment().clear();
        builder.environment().put("PATH", checkout.resolve("bin") + ":" + System.getenv("PATH"));
        builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
        Process process = builder.start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertEquals(0, process.waitFor(), output);
        return output;
    }
}
