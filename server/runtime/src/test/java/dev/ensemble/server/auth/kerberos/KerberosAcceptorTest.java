package dev.ensemble.server.auth.kerberos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.util.Objects.requireNonNull;

import org.apache.kerby.kerberos.kerb.common.EncryptionUtil;
import org.apache.kerby.kerberos.kerb.request.ApRequest;
import org.apache.kerby.kerberos.kerb.type.KerberosTime;
import org.apache.kerby.kerberos.kerb.type.ap.ApReq;
import org.apache.kerby.kerberos.kerb.type.base.KeyUsage;
import org.apache.kerby.kerberos.kerb.type.ticket.SgtTicket;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Map;
import java.util.Random;

import javax.security.auth.Subject;
import javax.security.sasl.Sasl;
import javax.security.sasl.SaslClient;
import javax.security.sasl.SaslException;

/// Tests tokens from the JDK's client with tickets from a real KDC, without a connection.
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class KerberosAcceptorTest {
    private static final String REALM = "@" + TestKdc.REALM;
    private static final String SERVICE = "zookeeper/zk";

    private final Path directory;
    private final TestKdc kdc;
    private final Subject alice;
    private final KerberosAcceptor acceptor;

    KerberosAcceptorTest(@TempDir Path directory) throws Exception {
        this.directory = directory;
        kdc = new TestKdc(directory);
        alice = kdc.logIn("alice");
        acceptor = acceptor(SERVICE, kdc.keytab(SERVICE));
    }

    @AfterAll
    void stopKdc() throws Exception {
        kdc.close();
    }

    private KerberosAcceptor acceptor(String principal, Path keytab) throws IOException {
        return new KerberosAcceptor(
                new KerberosSettings(
                        requireNonNull(PrincipalName.parse(principal)),
                        keytab,
                        new NameRules("DEFAULT", false, true),
                        new Krb5Settings(Map.of(Krb5Settings.FILE, kdc.krb5Conf().toString())),
                        true));
    }

    private record Login(SaslClient client, byte[] firstToken) {
        String finish(KerberosAcceptor server) throws SaslException {
            KerberosAcceptor.Exchange exchange = server.newExchange();
            byte[] reply = exchange.step(firstToken);
            while (!client.isComplete()) {
                assertNull(exchange.identity(), "no identity before the last token");
                byte[] token = client.evaluateChallenge(reply);
                reply = exchange.step(token == null ? new byte[0] : token);
            }
            assertNull(reply, "the Java client waits for a null reply");
            return requireNonNull(exchange.identity());
        }
    }

    /// Asks to act as `super`, which must have no effect.
    private static Login login(Subject user, String host, boolean isMutual) {
        return Subject.callAs(
                user,
                () -> {
                    SaslClient client =
                            Sasl.createSaslClient(
                                    new String[] {"GSSAPI"},
                                    "super",
                                    "zookeeper",
                                    host,
                                    Map.of(Sasl.SERVER_AUTH, "" + isMutual),
                                    null);
                    return new Login(client, client.evaluateChallenge(new byte[0]));
                });
    }

    private static Login login(Subject user, String host) {
        return login(user, host, false);
    }

    private static void assertFails(String part, Executable action) {
        String message = "" + assertThrows(IOException.class, action).getMessage();
        assertTrue(message.contains(part), message);
    }

    @Test
    void identityIsTheAuthenticatedPrincipal() throws Exception {
        assertEquals("alice", login(alice, "zk", false).finish(acceptor));
        assertEquals("alice", login(alice, "zk", true).finish(acceptor));
        assertEquals("hbase/node1", login(kdc.logIn("hbase/node1"), "zk").finish(acceptor));
        assertFails("neither name@REALM", () -> login(kdc.logIn("a/b/c"), "zk").finish(acceptor));
    }

    @Test
    void onlyConfiguredPrincipalsOfAKeytabAreAccepted() throws Exception {
        var _ = kdc.keytab("zookeeper/other");
        Path both = Files.copy(kdc.keytab(SERVICE), directory.resolve("both"));
        kdc.export("zookeeper/other", both);
        assertFails(
                "wrong principal: the client's ticket is for zookeeper/other%s, but this server is zookeeper/zk%s"
                        .formatted(REALM, REALM),
                () -> login(alice, "other").finish(acceptor(SERVICE, both)));
        KerberosAcceptor anyHost = acceptor("zookeeper/*" + REALM, both);
        assertEquals("alice", login(alice, "other").finish(anyHost));
        assertEquals("alice", login(alice, "zk").finish(anyHost));
    }

    @Test
    void keysAreRotatedAndSurviveAnUnusableFile() throws Exception {
        Path keytab = kdc.keytab("zookeeper/rotated");
        KerberosAcceptor server = acceptor("zookeeper/rotated", keytab);
        Subject early = kdc.logIn("early");
        assertEquals("early", login(early, "rotated").finish(server));

        kdc.rotate("zookeeper/rotated");
        kdc.export("zookeeper/rotated", keytab);
        // This also shows that a login does not read the file.
        assertFails("needs key version 2", () -> login(alice, "rotated").finish(server));
        server.reloadKeys();
        assertEquals("alice", login(alice, "rotated").finish(server));
        assertEquals("early", login(early, "rotated").finish(server));

        Files.write(keytab, Arrays.copyOf(Files.readAllBytes(keytab), 20));
        server.reloadKeys();
        Files.delete(keytab);
        server.reloadKeys();
        assertEquals("early", login(early, "rotated").finish(server));

        kdc.export("zookeeper/rotated", keytab);
        server.reloadKeys();
        assertEquals("alice", login(alice, "rotated").finish(server));
        assertFails("has the versions [2]", () -> login(early, "rotated").finish(server));
    }

    @Test
    void unusableKeytabsNameTheCause() throws Exception {
        Path file = directory.resolve("unusable");
        assertFails("keytab: " + file + " does not exist", () -> acceptor(SERVICE, file));
        assertFails("cannot read the keytab: " + directory, () -> acceptor(SERVICE, directory));
        Files.writeString(file, "BQIAAABHAAIAC0VY");
        assertFails("is not a keytab", () -> acceptor(SERVICE, file));
        Files.write(file, Arrays.copyOf(Files.readAllBytes(kdc.keytab(SERVICE)), 30));
        assertFails("truncated or corrupt", () -> acceptor(SERVICE, file));
        assertFails(
                "has no key for zookeeper/zk%s; it has keys for alice%s".formatted(REALM, REALM),
                () -> acceptor(SERVICE, kdc.keytab("alice")));
    }

    @Test
    void clockSkewIsNamed() throws Exception {
        SgtTicket ticket = kdc.ticket("alice", SERVICE);
        ApReq request = new ApRequest(ticket.getClientPrincipal(), ticket).getApReq();
        request.getAuthenticator().setCtime(KerberosTime.now().extend(-3_600_000));
        request.setEncryptedAuthenticator(
                EncryptionUtil.seal(
                        request.getAuthenticator(), ticket.getSessionKey(), KeyUsage.AP_REQ_AUTH));
        byte[] encoded = request.encode();
        byte[] header = HexFormat.of().parseHex("06092a864886f7120102020100");
        int length = header.length + encoded.length;
        byte[] token =
                ByteBuffer.allocate(4 + length)
                        .putShort((short) 0x6082)
                        .putShort((short) length)
                        .put(header)
                        .put(encoded)
                        .array();
        assertFails(
                "Clock skew too great (37): the clocks of client, server and KDC",
                () -> acceptor.newExchange().step(token));
    }

    @Test
    void replayedTokenIsRejected() throws Exception {
        Login login = login(alice, "zk");
        assertEquals("alice", login.finish(acceptor));
        assertFails("replay", () -> acceptor.newExchange().step(login.firstToken()));
    }

    @Test
    void replayCacheForgetsOnlyTheOldest() {
        var cache = new ReplayCache(2);
        for (byte each = 0; each < 3; each++) {
            assertTrue(cache.add(ByteBuffer.wrap(new byte[] {each})));
        }
        assertFalse(cache.add(ByteBuffer.wrap(new byte[] {1})));
        assertFalse(cache.add(ByteBuffer.wrap(new byte[] {2})));
        assertTrue(cache.add(ByteBuffer.wrap(new byte[] {0})));
    }

    @Test
    void otherTokensAreRejectedWithAReason() {
        assertFails("uses DIGEST-MD5", () -> acceptor.newExchange().step(new byte[0]));
        assertFails("not a Kerberos ticket", () -> acceptor.newExchange().step(new byte[] {0x60}));
        assertFails("exceeds the limit", () -> acceptor.newExchange().step(new byte[200_000]));
    }

    /// Changing an unprotected byte must not get a used token past the replay cache either.
    @Test
    void noVariantOfAUsedTokenIsAccepted() throws Exception {
        Login login = login(alice, "zk");
        assertEquals("alice", login.finish(acceptor));
        byte[] used = login.firstToken();
        var random = new Random(1);
        for (int i = 0; i < used.length; i++) {
            byte[] changed = used.clone();
            changed[i] ^= (byte) (1 + random.nextInt(255));
            byte[] shortened = Arrays.copyOf(used, i);
            assertThrows(SaslException.class, () -> acceptor.newExchange().step(changed));
            assertThrows(SaslException.class, () -> acceptor.newExchange().step(shortened));
        }
    }
}
