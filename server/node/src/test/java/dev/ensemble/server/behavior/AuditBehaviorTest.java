package dev.ensemble.server.behavior;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;

import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.ACL;
import org.apache.zookeeper.data.Id;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/// Audit log of clients' requests (`audit.enable`).
@Timeout(600)
@SuppressWarnings("try") // ZooKeeper's close may be interrupted.
final class AuditBehaviorTest {
    private final BlockingQueue<String> lines = new LinkedBlockingQueue<>();

    private void listen(String name) {
        var logger = (Logger) LoggerFactory.getLogger(name);
        var appender =
                new AppenderBase<ILoggingEvent>() {
                    @Override
                    protected void append(ILoggingEvent event) {
                        lines.add(event.getFormattedMessage().replace('\t', ' '));
                    }
                };
        appender.setContext(logger.getLoggerContext());
        appender.start();
        logger.addAppender(appender);
        logger.setLevel(Level.INFO);
    }

    private String next() throws InterruptedException {
        return lines.poll(300, TimeUnit.SECONDS) + "";
    }

    @Test
    @DisplayName(
            "b335: the audit log has changes, refusals and deleted ephemerals, with user and"
                    + " address")
    void audit(@TempDir Path directory) throws Exception {
        listen("dev.ensemble.server.audit");
        listen("org.apache.zookeeper.audit.Slf4jAuditLogger"); // name of the logger in ZooKeeper
        try (TestedServer subject = TestedServer.start(directory, "audit.enable=true")) {
            assertTrue(next().matches("user=.* operation=serverStart result=success"));
            ZooKeeper zk = subject.client();
            String session = "session=0x" + Long.toHexString(zk.getSessionId());
            String who = session + " user=127.0.0.1 ip=127.0.0.1 operation=";
            zk.create("/a", null, TestAcls.OPEN, CreateMode.PERSISTENT);
            assertEquals(who + "create znode=/a znode_type=persistent result=success", next());
            assertEquals(
                    Code.NODEEXISTS,
                    ZooKeeperClients.code(
                            () -> zk.create("/a", null, TestAcls.OPEN, CreateMode.PERSISTENT)));
            assertEquals(who + "create znode=/a znode_type=persistent result=failure", next());
            zk.create("/a/s-", null, TestAcls.OPEN, CreateMode.EPHEMERAL_SEQUENTIAL);
            assertEquals(
                    who
                            + "create znode=/a/s-0000000000 znode_type=ephemeral_sequential"
                            + " result=success",
                    next());
            zk.setData("/a", null, -1);
            assertEquals(who + "setData znode=/a result=success", next());
            assertEquals(Code.NONODE, ZooKeeperClients.code(() -> delete(zk, "/none")));
            assertEquals(who + "delete znode=/none result=failure", next());

            zk.addAuthInfo("digest", TestAcls.bytes("u:p"));
            who = session + " user=127.0.0.1,u ip=127.0.0.1 operation=";
            List<ACL> acl =
                    List.of(
                            new ACL(5, ZooDefs.Ids.ANYONE_ID_UNSAFE),
                            new ACL(ZooDefs.Perms.ALL, new Id("digest", TestAcls.U)));
            zk.setACL("/a", new ArrayList<>(acl), -1);
            assertEquals(
                    who
                            + "setAcl znode=/a acl=world:anyone:crdigest:"
                            + TestAcls.U
                            + ":cdrwa result=success",
                    next());
            zk.multi(
                    List.of(
                            Op.create("/m", null, TestAcls.OPEN, CreateMode.CONTAINER),
                            Op.check("/a", -1),
                            Op.delete("/m", -1)));
            assertEquals(who + "create znode=/m znode_type=container result=success", next());
            assertEquals(who + "delete znode=/m result=success", next());
            assertEquals(
                    Code.NONODE,
                    ZooKeeperClients.code(
                            () -> zk.multi(List.of(Op.check("/a", -1), Op.delete("/none", -1)))));
            assertEquals(who + "multiOperation result=failure", next());
            zk.close();
            assertTrue(
                    next().matches(
                                    session
                                            + " user=.*"
                                            + " operation=ephemeralZNodeDeletionOnSessionCloseOrExpire"
                                            + " znode=/a/s-0000000000 result=success"));
        }
    }

    private static Object delete(ZooKeeper zk, String path)
            throws KeeperException, InterruptedException {
        zk.delete(path, -1);
        return path;
    }
}
