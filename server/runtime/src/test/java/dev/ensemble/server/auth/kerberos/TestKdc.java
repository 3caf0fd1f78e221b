package dev.ensemble.server.auth.kerberos;

import com.sun.security.auth.module.Krb5LoginModule;

import dev.ensemble.server.testkit.FreePorts;
import dev.ensemble.server.testkit.TestClients;

import org.apache.kerby.kerberos.kerb.KrbException;
import org.apache.kerby.kerberos.kerb.request.KrbIdentity;
import org.apache.kerby.kerberos.kerb.server.KdcConfigKey;
import org.apache.kerby.kerberos.kerb.server.SimpleKdcServer;
import org.apache.kerby.kerberos.kerb.type.ticket.SgtTicket;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.client.ZKClientConfig;
import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

import javax.security.auth.Subject;
import javax.security.auth.login.AppConfigurationEntry;
import javax.security.auth.login.Configuration;
import javax.security.auth.login.LoginException;

/// Apache Kerby's KDC on loopback. It is this JVM's KDC until the next one starts.
public final class TestKdc implements AutoCloseable {
    public static final String REALM = "EXAMPLE.TEST";

    private final Path directory;
    private final SimpleKdcServer server = new SimpleKdcServer();

    public TestKdc(Path directory) throws IOException, KrbException, LoginException {
        this.directory = directory;
        int port = FreePorts.take();
        server.setWorkDir(Files.createDirectory(directory.resolve("kdc")).toFile());
        server.setKdcRealm(REALM);
        server.setKdcHost("127.0.0.1");
        server.setKdcTcpPort(port);
        server.setAllowUdp(false);
        server.init();
        server.getKdcConfig().setBoolean(KdcConfigKey.PREAUTH_REQUIRED, false);
        server.start();
        Files.writeString(
                krb5Conf(),
                """
                [libdefaults]
                  default_realm = %1$s
                  udp_preference_limit = 1
                  dns_lookup_kdc = false
                  dns_canonicalize_hostname = false
                [realms]
                  %1$s = {
                    kdc = 127.0.0.1:%2$d
                  }
                """
                        .formatted(REALM, port));
        System.setProperty(Krb5Settings.FILE, krb5Conf().toString());
        var _ = logIn("refresh"); // Makes the JDK forget the krb5.conf of an earlier test.
    }

    public Path krb5Conf() {
        return directory.resolve("krb5.conf");
    }

    /// Returns a keytab with a principal's key, and creates both if they do not exist.
    public Path keytab(String principal) throws KrbException {
        Path file = directory.resolve(principal.replace('/', '_') + ".keytab");
        if (!Files.exists(file)) {
            server.createPrincipal(principal);
            export(principal, file);
        }
        return file;
    }

    /// Appends the current key of a principal to a keytab.
    public void export(String principal, Path keytab) throws KrbException {
        server.exportPrincipal(principal, keytab.toFile());
    }

    /// Gives a principal a new key with the next version.
    public void rotate(String principal) throws KrbException {
        server.getKadmin().updateKeys(principal);
        KrbIdentity identity = server.getIdentityService().getIdentity(principal + "@" + REALM);
        identity.getKeys().values().forEach(key -> key.setKvno(identity.getKeyVersion()));
        server.getIdentityService().updateIdentity(identity);
    }

    /// Returns a JAAS section that logs in as a principal.
    public String section(String name, String principal) throws KrbException {
        return """
        %s {
          com.sun.security.auth.module.Krb5LoginModule required
          useKeyTab=true storeKey=true keyTab="%s" principal="%s@%s";
        };
        """
                .formatted(name, keytab(principal), principal, REALM);
    }

    private Map<String, String> options(String principal) throws KrbException {
        return Map.of(
                "useKeyTab", "true",
                "keyTab", keytab(principal).toString(),
                "principal", principal + "@" + REALM,
                "doNotPrompt", "true",
                "refreshKrb5Config", "true");
    }

    Subject logIn(String principal) throws KrbException, LoginException {
        var subject = new Subject();
        var module = new Krb5LoginModule();
        module.initialize(subject, null, new HashMap<>(), options(principal));
        module.login();
        module.commit();
        return subject;
    }

    /// Returns a ticket with its session key, for building tokens that the JDK would not create.
    SgtTicket ticket(String user, String service) throws KrbException {
        var client = server.getKrbClient();
        return client.requestSgt(client.requestTgt(user, keytab(user).toFile()), service);
    }

    /// Connects ZooKeeper's Java client, which then logs in as a user.
    public ZooKeeper client(String servers, String user, String serverPrincipal)
            throws IOException, KrbException, InterruptedException {
        var _ = keytab(user);
        Configuration.setConfiguration(new Sections());
        var config = new ZKClientConfig();
        config.setProperty(ZKClientConfig.LOGIN_CONTEXT_NAME_KEY, Sections.PREFIX + user);
        config.setProperty(ZKClientConfig.ZOOKEEPER_SERVER_PRINCIPAL, serverPrincipal);
        return TestClients.connect(servers, config);
    }

    /// One JAAS section for each user, and none that other clients of this JVM would find.
    private final class Sections extends Configuration {
        static final String PREFIX = "kerberos-";

        @Override
        public AppConfigurationEntry @Nullable [] getAppConfigurationEntry(String name) {
            if (!name.startsWith(PREFIX)) {
                return null;
            }
            try {
                return new AppConfigurationEntry[] {
                    new AppConfigurationEntry(
                            Krb5LoginModule.class.getName(),
                            AppConfigurationEntry.LoginModuleControlFlag.REQUIRED,
                            options(name.substring(PREFIX.length())))
                };
            } catch (KrbException e) {
                throw new IllegalStateException(e);
            }
        }
    }

    @Override
    public void close() throws KrbException {
        server.stop();
        System.clearProperty(Krb5Settings.FILE);
        Configuration.setConfiguration(null);
    }
}
