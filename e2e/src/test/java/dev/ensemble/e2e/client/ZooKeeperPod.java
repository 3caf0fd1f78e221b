package dev.ensemble.e2e.client;

import org.apache.zookeeper.server.quorum.QuorumPeerMain;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/// A ZooKeeper server in a pod of a StatefulSet. The servers use quorum TLS with hostname
/// verification.
///
/// Arguments: name of the pod, name of the headless Service, number of servers. With the single
/// argument `ready` it acts as the readiness probe of such a pod.
public final class ZooKeeperPod {
    private static final int CLIENT_PORT = 2181;
    private static final Path DATA = Path.of("/data");

    private ZooKeeperPod() {}

    public static void main(String[] args) throws Exception {
        if (args.length == 1 && args[0].equals("ready")) {
            System.exit(serves() ? 0 : 1);
        }
        if (args.length != 3) {
            System.err.println("usage: ZooKeeperPod POD SERVICE SERVERS | ready");
            System.exit(2);
        }
        int dash = args[0].lastIndexOf('-');
        String set = args[0].substring(0, dash);
        var config =
                new StringBuilder(
                        """
                        tickTime=2000
                        initLimit=10
                        syncLimit=5
                        dataDir=%s
                        clientPort=%d
                        quorumListenOnAllIPs=true
                        admin.enableServer=false
                        4lw.commands.whitelist=srvr
                        fips-mode=false
                        sslQuorum=true
                        ssl.quorum.keyStore.location=/tls/tls.pem
                        ssl.quorum.trustStore.location=/tls/ca.crt
                        ssl.quorum.trustStore.type=PEM
                        """
                                .formatted(DATA, CLIENT_PORT));
        for (int i = 0; i < Integer.parseInt(args[2]); i++) {
            config.append("server.%d=%s-%d.%s:2888:3888\n".formatted(i + 1, set, i, args[1]));
        }
        Path file = DATA.resolve("zoo.cfg");
        Files.writeString(file, config);
        Files.writeString(
                DATA.resolve("myid"),
                Integer.toString(Integer.parseInt(args[0].substring(dash + 1)) + 1));
        QuorumPeerMain.main(new String[] {file.toString()});
    }

    private static boolean serves() {
        try (var socket = new Socket(InetAddress.getLoopbackAddress(), CLIENT_PORT)) {
            socket.getOutputStream().write("srvr".getBytes(StandardCharsets.US_ASCII));
            String answer =
                    new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
            return answer.contains("Mode: ");
        } catch (IOException e) {
            return false;
        }
    }
}
