package dev.ensemble.server.process;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Properties;

/// The release of this server, as the build recorded it.
///
/// @param version the version in the pom
/// @param built time of the build, in UTC
public record Release(String version, String built) {
    /// The ZooKeeper release that this server is compatible with. Tools read it from the start of
    /// the version, to decide which requests they may send.
    private static final String ZOOKEEPER_RELEASE = "3.9.5";

    private static final String FILE = "/dev/ensemble/server/build.properties";

    /// Returns the version in the form that ZooKeeper's tools expect.
    public String zooKeeperVersion() {
        return ZOOKEEPER_RELEASE + "-ensemble-" + version + ", built on " + built;
    }

    public static Release current() {
        try (InputStream in = Release.class.getResourceAsStream(FILE)) {
            if (in == null) {
                throw new IllegalStateException("the build left out " + FILE);
            }
            var properties = new Properties();
            properties.load(in);
            return new Release(
                    properties.getProperty("version", "unknown"),
                    properties.getProperty("built", "unknown"));
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read " + FILE, e);
        }
    }
}
