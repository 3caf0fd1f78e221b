package org.apache.zookeeper.test;

import java.lang.management.ManagementFactory;
import java.util.Set;

import javax.management.MBeanServerConnection;
import javax.management.ObjectName;

/// Shadows the class of the same name in ZooKeeper's tests, which looks for the MBeans of its
/// server. Ensemble has none, and only the clients are under test here.
public final class JMXEnv {
    private JMXEnv() {}

    public static void setUp() {}

    public static void tearDown() {}

    public static MBeanServerConnection conn() {
        return ManagementFactory.getPlatformMBeanServer();
    }

    public static Set<ObjectName> ensureAll(String... names) {
        return Set.of();
    }

    public static Set<ObjectName> ensureOnly(String... names) {
        return Set.of();
    }

    public static void ensureNone(String... names) {}

    public static void dump() {}

    public static Set<ObjectName> ensureParent(String... names) {
        return Set.of();
    }

    public static Object ensureBeanAttribute(String name, String attribute) {
        return null;
    }
}
