package dev.ensemble.operator.tool;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Properties;

/// Release of this program, from a file that the build writes.
///
/// @param version version in the pom
public record Release(String version) {
    private static final String FILE = "/dev/ensemble/operator/build.properties";

    public static Release current() {
        try (InputStream in = Release.class.getResourceAsStream(FILE)) {
            if (in == null) {
                throw new IllegalStateException("the build left out " + FILE);
            }
            var properties = new Properties();
            properties.load(in);
            return new Release(properties.getProperty("version", "unknown"));
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read " + FILE, e);
        }
    }
}
