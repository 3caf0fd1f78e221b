package dev.ensemble.server.config;

import dev.ensemble.server.files.FileProblem;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

import javax.security.auth.login.AppConfigurationEntry;

/// One section of the configured JAAS file. Its login modules are recognized by name, and are not
/// loaded.
///
/// @param kerberos options of `Krb5LoginModule`; null if the section does not have it
/// @param digest options of ZooKeeper's `DigestLoginModule`; null if the section does not have it
record JaasSection(
        String file,
        String name,
        @Nullable Map<String, String> kerberos,
        @Nullable Map<String, String> digest) {
    static final String KEY = "java.security.auth.login.config";

    private static final String KERBEROS_MODULE = "com.sun.security.auth.module.Krb5LoginModule";
    private static final String DIGEST_MODULE =
            "org.apache.zookeeper.server.auth.DigestLoginModule";

    /// Returns the JAAS file of a configuration, or null if it has none.
    static @Nullable String file(ConfigValues values) {
        // ZooKeeper's own scripts pass this key as a system property.
        String given = values.text(KEY);
        return given == null ? System.getProperty(KEY) : given;
    }

    /// Returns null if the file has no such section.
    static @Nullable JaasSection read(ConfigValues values, String file, String name)
            throws InvalidConfig {
        List<AppConfigurationEntry> entries;
        try {
            entries = JaasFile.section(values.path(KEY, file), name);
        } catch (IOException e) {
            throw InvalidConfig.of(KEY, file, "it must be a JAAS file: " + FileProblem.describe(e));
        }
        var modules = new HashMap<String, Map<String, String>>();
        for (AppConfigurationEntry entry : entries) {
            String module = entry.getLoginModuleName();
            if (!module.equals(KERBEROS_MODULE) && !module.equals(DIGEST_MODULE)) {
                throw InvalidConfig.of(
                        KEY,
                        file,
                        "the section %s names %s, where only %s and %s are supported"
                                .formatted(name, module, DIGEST_MODULE, KERBEROS_MODULE));
            }
            Map<String, String> options = modules.computeIfAbsent(module, _ -> new HashMap<>());
            entry.getOptions().forEach((key, value) -> options.put(key, String.valueOf(value)));
        }
        return entries.isEmpty()
                ? null
                : new JaasSection(
                        file, name, modules.get(KERBEROS_MODULE), modules.get(DIGEST_MODULE));
    }

    static InvalidConfig missing(String file, String name) {
        return InvalidConfig.of(KEY, file, "it must have a section " + name);
    }

    /// Returns the error for a section that lacks something.
    InvalidConfig mustHave(String what) {
        return InvalidConfig.of(KEY, file, "the section " + name + " must have " + what);
    }

    /// Omits the passwords.
    @Override
    public String toString() {
        return name + " in " + file;
    }
}
