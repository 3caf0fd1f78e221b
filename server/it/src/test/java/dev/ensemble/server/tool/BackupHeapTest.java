package dev.ensemble.server.tool;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;

import dev.ensemble.server.it.ServerJvm;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.BackupFile;
import dev.ensemble.server.testkit.Processes;
import dev.ensemble.server.tree.Tree;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/// `ensemble backup` in a heap that is too small for the data.
@Timeout(600)
final class BackupHeapTest {
    @TempDir private Path directory = Path.of("");

    @Test
    void backupThatDoesNotFitIsDownloadedOnlyOnce() throws Exception {
        byte[] backup = backupOf(50);
        var downloads = new AtomicInteger();
        var member =
                HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        member.createContext(
                "/v1/backup",
                exchange -> {
                    downloads.incrementAndGet();
                    exchange.sendResponseHeaders(200, backup.length);
                    try (OutputStream body = exchange.getResponseBody()) {
                        body.write(backup);
                    }
                });
        member.start();
        String url = "http://127.0.0.1:" + member.getAddress().getPort();
        List<String> command =
                ServerJvm.command(
                        List.of("-Xmx48m"),
                        Main.class.getName(),
                        "backup",
                        directory.resolve("backup").toString(),
                        "--from=" + url + "," + url,
                        "--secret-file=" + Files.writeString(directory.resolve("secret"), "open"),
                        "--patience=0");
        try {
            String output = Processes.run(1, command);
            assertEquals(1, downloads.get(), output);
            assertTrue(output.contains("no backup: not enough memory"), output);
        } finally {
            member.stop(0);
        }
    }

    private static byte[] backupOf(int megabytes) throws IOException {
        var self =
                new QuorumConfig.Server(
                        1, "m1", 2888, 3888, QuorumConfig.Role.PARTICIPANT, null, 0);
        var members = QuorumConfig.declared("orders", List.of(self)).withFeatureLevel(2);
        var header = new TxnHeader(0, 1, 1, 1, 1);
        Tree tree = Tree.initial().apply(Zxid.of(1, 1), header, new Txn.Configure(members)).tree();
        for (int i = 0; i < 10 * megabytes; i++) {
            var create = new Txn.Create("/" + i, new byte[100_000], Acl.OPEN, 0);
            tree = tree.apply(tree.zxid() + 1, header, create).tree();
        }
        var out = new ByteArrayOutputStream();
        BackupFile.write(tree, 1, 1, out);
        return out.toByteArray();
    }
}
