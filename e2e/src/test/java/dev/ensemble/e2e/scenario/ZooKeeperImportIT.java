package dev.ensemble.e2e.scenario;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.e2e.client.SessionVisit;
import dev.ensemble.e2e.harness.Await;
import dev.ensemble.e2e.harness.Bucket;
import dev.ensemble.e2e.harness.Clients;
import dev.ensemble.e2e.harness.EnsembleView;
import dev.ensemble.e2e.harness.Report;
import dev.ensemble.e2e.harness.Scenario;
import dev.ensemble.e2e.harness.ScenarioExtension;

import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.server.ServerCnxnFactory;
import org.apache.zookeeper.server.ZooKeeperServer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;

/// The volumes of three stopped ZooKeeper servers, each on its own node as Bitnami's chart lays
/// them out, become the data of a new ensemble. Every znode is imported with all its fields, and a
/// client's session survives.
@Tag("long")
@ExtendWith(ScenarioExtension.class)
class ZooKeeperImportIT {
    private static final int SERVERS = 3;

    /// Ordinal of the server that ran last, and so has the newest data.
    private static final int NEWEST = 1;

    /// Pods with the names and volumes of Bitnami's chart. Any server will do in them: only the
    /// volumes matter.
    private static final String STATEFUL_SET =
            """
            apiVersion: v1
            kind: ConfigMap
            metadata: {name: zookeeper}
            data: {zoo.cfg: "dataDir=/tmp/data\\nclientPort=2181\\n"}
            ---
            apiVersion: apps/v1
            kind: StatefulSet
            metadata: {name: zookeeper}
            spec:
              replicas: 3
              podManagementPolicy: Parallel
              serviceName: zookeeper
              selector: {matchLabels: {app: zookeeper}}
              template:
                metadata: {labels: {app: zookeeper}}
                spec:
                  topologySpreadConstraints:
                    - maxSkew: 1
                      topologyKey: kubernetes.io/hostname
                      whenUnsatisfiable: ScheduleAnyway
                      labelSelector: {matchLabels: {app: zookeeper}}
                  securityContext:
                    runAsNonRoot: true
                    runAsUser: 1001
                    runAsGroup: 1001
                    fsGroup: 1001
                    seccompProfile: {type: RuntimeDefault}
                  terminationGracePeriodSeconds: 1
                  containers:
                    - name: zookeeper
                      image: ensemble-server:VERSION
                      args: [serve, /conf/zoo.cfg]
                      securityContext:
                        allowPrivilegeEscalation: false
                        capabilities: {drop: [ALL]}
                      volumeMounts:
                        - {name: data, mountPath: /bitnami/zookeeper}
                        - {name: conf, mountPath: /conf}
                        - {name: tmp, mountPath: /tmp}
                  volumes:
                    - {name: conf, configMap: {name: zookeeper}}
                    - {name: tmp, emptyDir: {}}
              volumeClaimTemplates:
                - metadata: {name: data}
                  spec:
                    accessModes: [ReadWriteOnce]
                    resources: {requests: {storage: 1Gi}}
            """;

    private static final String ENSEMBLE =
            """
            replicas: 3
            config: {heartbeatTimeoutMillis: "2000", maxSessionTimeout: "600000"}
            bootstrap:
              fromZooKeeper:
                servers: 3
                claims:
                  - {name: data-zookeeper-0, path: data}
                  - {name: data-zookeeper-1, path: data}
                  - {name: data-zookeeper-2, path: data}
            """;

    /// A session whose client has gone away without closing it.
    private record Session(long id, byte[] password, String znodes) {}

    /// Writes to a real ZooKeeper server, and stops it.
    ///
    /// @param session the session to resume; 0 for a new one
    private static Session write(Path directory, long session, byte[] password, int count)
            throws Exception {
        var server = new ZooKeeperServer(directory.toFile(), directory.toFile(), 30_000);
        var connections =
                ServerCnxnFactory.createFactory(
                        new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 10);
        connections.startup(server);
        try {
            ZooKeeper client =
                    SessionVisit.connect(
                            "127.0.0.1:" + connections.getLocalPort(), session, password);
            if (session == 0) {
                create(client, "/mine", CreateMode.EPHEMERAL);
            }
            for (int i = 0; i < count; i++) {
                create(client, "/n-", CreateMode.PERSISTENT_SEQUENTIAL);
            }
            var left =
                    new Session(
                            client.getSessionId(),
                            client.getSessionPasswd(),
                            SessionVisit.dump(client));
            client.getTestable().injectSessionExpiration();
            client.close();
            return left;
        } finally {
            connections.shutdown();
        }
    }

    private static void create(ZooKeeper client, String path, CreateMode mode) throws Exception {
        client.create(
                path, path.getBytes(StandardCharsets.UTF_8), ZooDefs.Ids.OPEN_ACL_UNSAFE, mode);
    }

    /// Directory of a server's volume on a node.
    private record Volume(String node, String directory) {}

    private static List<Volume> volumes(Scenario story) {
        var found = new ArrayList<Volume>();
        for (int i = 0; i < SERVERS; i++) {
            String pod = "zookeeper-" + i;
            found.add(new Volume(story.faults().node(pod), story.faults().directory(pod)));
        }
        return found;
    }

    private static void copy(Scenario story, Path data, Volume to) {
        story.cluster()
                .runOnNode(
                        to.node(),
                        "sh",
                        "-euc",
                        "cp -r '%s' '%s/data'; chown -R 1001:1001 '%s/data'"
                                .formatted(data, to.directory(), to.directory()));
    }

    /// Returns names, owners, permissions, times and contents of all files.
    private static String files(Scenario story, Volume volume) {
        return story.cluster()
                .runOnNode(
                        volume.node(),
                        "sh",
                        "-euc",
                        "cd '%s'; ls -lnR --time-style=full-iso; find . -type f -exec cksum {} +"
                                .formatted(volume.directory()));
    }

    @Test
    void ensembleBeginsWithTheDataOfZooKeeper(Scenario story, @TempDir Path directory)
            throws Exception {
        story.cluster().requireLocalFiles();
        story.applyYaml(STATEFUL_SET.replace("VERSION", story.settings().version()));
        story.kubectl("rollout", "status", "statefulset/zookeeper", Scenario.TIMEOUT_OPTION);
        List<Volume> volumes = volumes(story);

        Path data = Files.createDirectory(directory.resolve("zookeeper"));
        Session session = write(data, 0, new byte[0], 20);
        for (int i = 0; i < SERVERS; i++) {
            if (i != NEWEST) {
                copy(story, data, volumes.get(i));
            }
        }
        session = write(data, session.id(), session.password(), 10);
        copy(story, data, volumes.get(NEWEST));
        List<String> before = volumes.stream().map(each -> files(story, each)).toList();

        EnsembleView orders = story.apply("orders", ENSEMBLE);
        Await.until(
                "a wait for the old pods",
                Scenario.TIMEOUT,
                () -> {
                    String waiting =
                            story.kubectl(
                                    "get",
                                    "ens/orders",
                                    "-o",
                                    "jsonpath={.status.operation.waitingFor}");
                    return waiting.contains("has to stop, since it uses PVC") ? "" : waiting;
                });
        story.kubectl("scale", "statefulset/zookeeper", "--replicas=0");
        story.report()
                .say(
                        "healthy with the data of ZooKeeper "
                                + Report.seconds(story.awaitHealthy(orders, SERVERS))
                                + " after its servers were stopped");
        assertEquals(session.znodes(), visit(story, orders, session));
        assertEquals(before, volumes.stream().map(each -> files(story, each)).toList());
        String log = story.kubectl("logs", "job/orders-import");
        assertTrue(log.contains("1 sessions continue"), log);
        story.report().say("the importer said: " + log.strip());
        try (Clients clients = story.clients(orders)) {
            clients.awaitProgress();
            clients.finishAndCheck();
        }
        story.assertHealthy(orders, SERVERS, 0);
    }

    /// Imports data directories that were copied manually from hosts. The second server has a later
    /// snapshot.
    @Test
    void ensembleBeginsWithCopiesInABucket(Scenario story, @TempDir Path directory)
            throws Exception {
        story.cluster().requireLocalFiles();
        Path data = Files.createDirectory(directory.resolve("zookeeper"));
        Path copies = directory.resolve("store/" + Bucket.NAME + "/old");
        Session session = write(data, 0, new byte[0], 20);
        copy(data, copies.resolve("zk-1"));
        session = write(data, session.id(), session.password(), 10);
        copy(data, copies.resolve("zk-2"));
        try (Bucket bucket = story.bucket(directory.resolve("store"))) {
            EnsembleView orders =
                    story.apply(
                            "orders",
                            """
                            replicas: 3
                            config: {heartbeatTimeoutMillis: "2000", maxSessionTimeout: "600000"}
                            bootstrap:
                              fromZooKeeper:
                                servers: 3
                                s3: {bucket: %s, prefix: old, endpoint: "%s", secretName: %s}
                                folders: [{path: zk-1}, {path: zk-2}]
                            """
                                    .formatted(Bucket.NAME, bucket.endpoint(), Bucket.SECRET));
            story.report()
                    .say(
                            "healthy with the data in the bucket after "
                                    + Report.seconds(story.awaitHealthy(orders, SERVERS)));
            assertEquals(session.znodes(), visit(story, orders, session));
            story.report().say("the importer said: " + story.kubectl("logs", "job/orders-import"));
            try (Clients clients = story.clients(orders)) {
                clients.awaitProgress();
                clients.finishAndCheck();
            }
            story.assertHealthy(orders, SERVERS, 0);
        }
    }

    private static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> all = Files.walk(from)) {
            for (Path each : all.toList()) {
                Path target = to.resolve(from.relativize(each).toString());
                Files.createDirectories(target.getParent());
                Files.copy(each, target);
            }
        }
    }

    private static String visit(Scenario story, EnsembleView ensemble, Session session)
            throws IOException {
        Path output = story.directory().resolve("znodes.txt");
        try (var program =
                story.cluster()
                        .start(
                                "visit",
                                output,
                                SessionVisit.class.getName(),
                                List.of(
                                        ensemble.connectString(),
                                        Long.toHexString(session.id()),
                                        HexFormat.of().formatHex(session.password())))) {
            program.finish();
        }
        return Files.readString(output);
    }
}
