package dev.ensemble.operator.api;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.dataformat.yaml.YAMLFactory;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;
import java.util.Objects;

final class SpecRulesTest {
    private static EnsembleSpec spec(String yaml) throws JsonProcessingException {
        return new ObjectMapper(new YAMLFactory()).readValue(yaml, EnsembleSpec.class);
    }

    @Test
    void theDefaultsAreValid() {
        assertEquals(List.of(), SpecRules.problems("orders", EnsembleSpec.defaults()));
    }

    @Test
    void everyNotationThatServersReadIsValid() throws JsonProcessingException {
        String given =
                "{config: {maxClientCnxns: ' 0x1f ', maxCnxns: '010', minSessionTimeout: '-1',"
                        + " maxSessionTimeout: '+60000', tickTime: '1000',"
                        + " admin.snapshot.enabled: 'False', snapshotSizeFactor: '1e-1',"
                        + " connection_throttle_drop_increase: '1', 4lw.commands.whitelist: '*',"
                        + " not.known.here: anything}}";
        assertEquals(List.of(), SpecRules.problems("orders", spec(given)));
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '~',
            textBlock =
                    """
                    {replicas: 2}                               | spec.replicas
                    {replicas: 0}                               | spec.replicas
                    {replicas: 11}                              | spec.replicas
                    {auth: {kerberos: {secretName: s, principal: zookeeper}}} | spec.auth.kerberos.principal
                    {firstMyid: 0}                              | spec.firstMyid
                    {firstMyid: 99}                             | spec.firstMyid
                    {observers: {replicas: 17}}                 | spec.observers.replicas
                    {observers: {replicas: -1}}                 | spec.observers.replicas
                    {observers: {firstMyid: 100}}               | spec.observers.firstMyid
                    {observers: {firstMyid: 240}}               | spec.observers.firstMyid
                    {config: {dataDir: /x}}                     | spec.config[dataDir]
                    {config: {zookeeper.clientPort: '1'}}       | spec.config[zookeeper.clientPort]
                    {config: {server.1: 'a:1:2'}}               | spec.config[server.1]
                    {config: {metricsProvider.httpPort: '1'}}   | spec.config[metricsProvider.httpPort]
                    {config: {admin.serverPort: '1'}}           | spec.config[admin.serverPort]
                    {config: {'a b': '1'}}                      | spec.config[a b]
                    {config: {tickTime: '1\\2'}}                | spec.config[tickTime]
                    {config: {maxClientCnxns: many}}            | spec.config[maxClientCnxns]
                    {config: {zookeeper.maxCnxns: '-1'}}        | spec.config[zookeeper.maxCnxns]
                    {config: {log.retainHours: '1000001'}}      | spec.config[log.retainHours]
                    {config: {maxCnxns: '4294967297'}}          | spec.config[maxCnxns]
                    {config: {connection_throttle_drop_increase: '2'}} | spec.config[connection_throttle_drop_increase]
                    {config: {jute.maxbuffer: 12x}}             | spec.config[jute.maxbuffer]
                    {config: {tickTime: '0'}}                   | spec.config[tickTime]
                    {config: {forceSync: 'no'}}                 | spec.config[forceSync]
                    {config: {admin.forceHttps: 'true'}}        | spec.config[admin.forceHttps]
                    {config: {snapshotSizeFactor: NaN}}         | spec.config[snapshotSizeFactor]
                    {config: {admin.snapshot.enabled: 'yes'}}   | spec.config[admin.snapshot.enabled]
                    {config: {minSessionTimeout: '50000'}}      | spec.config[minSessionTimeout]
                    {config: {maxSessionTimeout: '3000'}}       | spec.config[maxSessionTimeout]
                    {resources: {}, podTemplate: {spec: {resources: {}}}} | spec.resources
                    {jvm: {maxRAMPercentage: 95}}               | spec.jvm.maxRAMPercentage
                    {jvm: {options: ['-a -b']}}                 | spec.jvm.options
                    {storage: {log: {size: 8}}}                 | spec.storage.log.size
                    {listeners: {ipFamilies: [IPv4, IPv6]}}     | spec.listeners.ipFamilies
                    {listeners: {ipFamilies: [IPv4, IPv6], ipFamilyPolicy: SingleStack}} | spec.listeners.ipFamilies
                    {listeners: {ipFamilies: [IPv6], ipFamilyPolicy: PreferDualStack}} | spec.listeners.ipFamilies
                    {listeners: {ipFamilies: [IPv6, IPv6], ipFamilyPolicy: RequireDualStack}} | spec.listeners.ipFamilies
                    {update: {memberTimeout: soon}}             | spec.update.memberTimeout
                    {version: '1', image: {tag: '2'}}           | spec.version
                    {image: {repository: 'r.test:5000/a:1'}}    | spec.image.repository
                    {update: {memberTimeout: 1h60m}}            | spec.update.memberTimeout
                    {bootstrap: {fromBackup: {file: f}}}        | spec.bootstrap.fromBackup
                    {bootstrap: {fromBackup: {file: f, s3: {bucket: v, secretName: k, prefix: p}}}} | spec.bootstrap.fromBackup
                    {bootstrap: {}}                             | spec.bootstrap
                    {bootstrap: {fromBackup: {file: f, claim: c}, fromZooKeeper: {servers: 1, claims: [{name: a}]}}} | spec.bootstrap
                    {bootstrap: {fromZooKeeper: {servers: 3, claims: [{name: a}]}}} | spec.bootstrap.fromZooKeeper.claims
                    {bootstrap: {fromZooKeeper: {servers: 1, claims: [{name: a}, {name: b}]}}} | spec.bootstrap.fromZooKeeper.claims
                    {bootstrap: {fromZooKeeper: {servers: 3, claims: [{name: a}, {name: a}]}}} | spec.bootstrap.fromZooKeeper.claims
                    {bootstrap: {fromZooKeeper: {servers: 1, claims: [{name: data-orders-0}]}}} | spec.bootstrap.fromZooKeeper.claims
                    {bootstrap: {fromZooKeeper: {servers: 1}}}  | spec.bootstrap.fromZooKeeper
                    {bootstrap: {fromZooKeeper: {servers: 1, s3: {bucket: v}}}} | spec.bootstrap.fromZooKeeper
                    {bootstrap: {fromZooKeeper: {servers: 3, s3: {bucket: v}, folders: [{path: a}]}}} | spec.bootstrap.fromZooKeeper.folders
                    {bootstrap: {fromMigration: true, fromVolume: {claim: c}}} | spec.bootstrap
                    {bootstrap: {fromMigration: false}}         | spec.bootstrap
                    {bootstrap: {fromMigration: true, fromBackup: {file: f, claim: c}}} | spec.bootstrap
                    {tls: {peer: {secretName: a, issuerRef: {name: b}}}} | spec.tls.peer.issuerRef
                    {tls: {client: {secretName: a, issuerRef: {name: b}}}} | spec.tls.client.issuerRef
                    {storage: {type: Ephemeral}, bootstrap: {fromMigration: true}} | spec.storage.type
                    {tls: {client: {dnsNames: [Zk_1]}}}         | spec.tls.client.dnsNames
                    {tls: {client: {dnsNames: [10.0.0.1]}}}     | spec.tls.client.dnsNames
                    {tls: {client: {ipAddresses: [10.0.0.256]}}} | spec.tls.client.ipAddresses
                    {tls: {client: {ipAddresses: [10.0.0.1.]}}} | spec.tls.client.ipAddresses
                    {tls: {client: {ipAddresses: ['1:2']}}}     | spec.tls.client.ipAddresses
                    {tls: {client: {ipAddresses: [zk]}}}        | spec.tls.client.ipAddresses
                    {inheritedMetadata: {labels: {app.kubernetes.io/name: x}}} | spec.inheritedMetadata.labels
                    {inheritedMetadata: {labels: {a: 'b c'}}}   | spec.inheritedMetadata.labels[a]
                    {inheritedMetadata: {annotations: {'a b': c}}} | spec.inheritedMetadata.annotations
                    {inheritedMetadata: {annotations: {ensemble.dev/size: '1'}}} | spec.inheritedMetadata.annotations
                    {podTemplate: {spec: {nodeSelector: {$patch: replace}}}} | spec.podTemplate.spec.nodeSelector
                    """)
    void eachErrorNamesItsField(String yaml, String field) throws JsonProcessingException {
        var problems = SpecRules.problems("orders", spec(yaml));
        assertEquals(1, problems.size(), problems.toString());
        assertEquals(field, problems.getFirst().field());
        assertTrue(
                problems.getFirst().says().matches("'.+' is invalid; expected \\S.+"),
                () -> "must name the value and what is valid: " + problems);
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource({"Orders", "1orders", "orders-", "or_ders"})
    void invalidNamesAreRefused(String name) {
        assertEquals(
                "metadata.name",
                SpecRules.problems(name, EnsembleSpec.defaults()).getFirst().field());
    }

    /// One volume may hold the data of several servers.
    @Test
    void foldersOfOneClaimAreDifferentServers() throws JsonProcessingException {
        EnsembleSpec spec =
                spec(
                        "{bootstrap: {fromZooKeeper: {servers: 3, claims: [{name: copies, path:"
                                + " zk-0}, {name: copies, path: zk-1}]}}}");
        assertEquals(List.of(), SpecRules.problems("orders", spec));
    }

    @Test
    void aBucketAndAnIssuerAreValid() throws JsonProcessingException {
        EnsembleSpec spec =
                spec(
                        "{bootstrap: {fromBackup: {file: f, s3: {bucket: v, secretName: k}}}, tls:"
                                + " {client: {clientAuth: Need, issuerRef: {name: a}}}}");
        assertEquals(List.of(), SpecRules.problems("orders", spec));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{ipFamilies: []}",
                "{ipFamilies: [IPv6]}",
                "{ipFamilies: [IPv4], ipFamilyPolicy: SingleStack}",
                "{ipFamilyPolicy: PreferDualStack}",
                "{ipFamilies: [IPv6, IPv4], ipFamilyPolicy: RequireDualStack}"
            })
    void ipFamiliesThatFitTheirPolicyAreValid(String listeners) throws JsonProcessingException {
        assertEquals(
                List.of(),
                SpecRules.problems("orders", spec("{listeners: %s}".formatted(listeners))));
    }

    @Test
    void keysThatTheOperatorDoesNotSetAreValid() throws JsonProcessingException {
        EnsembleSpec spec =
                spec("{config: {4lw.commands.whitelist: 'ruok,srvr', jute.maxbuffer: '2000000'}}");
        assertEquals(List.of(), SpecRules.problems("orders", spec));
    }

    @Test
    void durationsMayHaveHoursAndMinutes() throws JsonProcessingException {
        EnsembleSpec spec =
                spec(
                        "{update: {memberTimeout: 1h30m, maintenanceWindows: [{schedule: '0 2 * *"
                                + " *', duration: 2h5m}]}}");
        assertEquals(List.of(), SpecRules.problems("orders", spec));
        assertEquals(5400, spec.update().memberTimeoutSeconds());
        assertEquals(
                7500,
                Objects.requireNonNull(spec.update().maintenanceWindows())
                        .getFirst()
                        .durationSeconds());
    }

    @Test
    void disabledTlsForClientsIsNone() throws JsonProcessingException {
        EnsembleSpec plaintext = spec("{tls: {client: {mode: Disabled, issuerRef: {name: a}}}}");
        assertNull(Objects.requireNonNull(plaintext.tls()).client());
    }

    /// The bare name is the older form.
    @ParameterizedTest(name = "{0}")
    @ValueSource(
            strings = {
                "ensemble: orders",
                "ensembleRef: {name: orders}",
                "{ensemble: orders, ensembleRef: {name: orders}}"
            })
    void ensembleIsNamedByEitherField(String yaml) throws JsonProcessingException {
        var mapper = new ObjectMapper(new YAMLFactory());
        assertEquals("orders", mapper.readValue(yaml, EnsembleBackupSpec.class).ensemble());
        assertEquals("orders", mapper.readValue(yaml, EnsembleBackupScheduleSpec.class).ensemble());
        assertEquals("orders", mapper.readValue(yaml, EnsembleRecoverySpec.class).ensemble());
    }

    @Test
    void namesAndAddressesForCertificatesAreValid() throws JsonProcessingException {
        EnsembleSpec spec =
                spec(
                        "{tls: {client: {dnsNames: [zk, '*.zk-1.example.com'], ipAddresses:"
                                + " [203.0.113.0, '2001:db8::7']}}, inheritedMetadata: {labels:"
                                + " {app.kubernetes.io/part-of: shop}}}");
        assertEquals(List.of(), SpecRules.problems("orders", spec));
    }
}
