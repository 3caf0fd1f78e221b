package dev.ensemble.server.member;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.member.InMemoryEnsemble.MemberKind;
import dev.ensemble.server.member.InMemoryEnsemble.TestMember;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.TxnResult;

import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;

/// A request that is too large for a frame between members is rejected before it is proposed or
/// forwarded. [InMemoryEnsemble] fails if such a frame is sent.
final class LargeRequestsTest {
    private static final TxnResult TOO_LARGE = new TxnResult.Failed(Code.MARSHALLING_ERROR);
    private static final MemberKind LARGE = new MemberKind(9_000_000, false);

    private static Request.Create create(String path, int bytes) {
        return create(path, bytes, Acl.OPEN);
    }

    private static Request.Create create(String path, int bytes, List<Acl> acl) {
        return new Request.Create(Request.CreateOp.CREATE, path, new byte[bytes], acl, 0, 0);
    }

    private static int dataLength(TestMember member) {
        return Objects.requireNonNull(member.member.tree().stat("/a")).dataLength();
    }

    @Test
    @DisplayName("a multi is refused if the identities in its ACLs make it too large")
    void growingAcls() {
        var members =
                new InMemoryEnsemble(MemberKind.DEFAULT, MemberKind.DEFAULT, MemberKind.DEFAULT);
        TestMember client = members.follower();
        TestMember leader = members.leader();
        var whoAsks = List.of(new Acl(31, new Id("auth", "")));
        List<Request.Write> creates =
                IntStream.range(0, 1000)
                        .mapToObj(i -> (Request.Write) create("/" + i, 0, whoAsks))
                        .toList();
        var identity = new Id("digest", "n".repeat(20_000));
        assertEquals(TOO_LARGE, members.write(client, new Request.Multi(creates), identity));
        assertInstanceOf(
                TxnResult.Multi.class,
                members.write(client, new Request.Multi(creates.subList(0, 100)), identity));
        assertEquals(leader, members.leader());
        assertTrue(
                leader.warnings.getFirst().contains("jute.maxbuffer"), leader.warnings::toString);
    }

    /// A missing parent is noticed only after the ACL is expanded, so the error shows the order.
    @Test
    void authEntriesAreMeasuredBeforeTheyAreExpanded() {
        var members =
                new InMemoryEnsemble(MemberKind.DEFAULT, MemberKind.DEFAULT, MemberKind.DEFAULT);
        List<Acl> acl =
                IntStream.range(0, 10_000).mapToObj(i -> new Acl(i, new Id("auth", ""))).toList();
        Id[] identities =
                IntStream.range(0, Id.MAX_IDENTITIES)
                        .mapToObj(i -> new Id("digest", "u" + i))
                        .toArray(Id[]::new);
        assertEquals(
                TOO_LARGE, members.write(members.follower(), create("/no/a", 0, acl), identities));
        List<Acl> duplicates = Collections.nCopies(10_000, acl.getFirst());
        assertInstanceOf(
                TxnResult.Created.class,
                members.write(members.follower(), create("/a", 0, duplicates), identities));
    }

    @Test
    @DisplayName(
            "too many identities of a connection to a member of the previous release are refused")
    void tooManyIdentities() {
        var members = new InMemoryEnsemble(MemberKind.OLD, MemberKind.OLD, MemberKind.DEFAULT);
        TestMember client = members.follower();
        Id[] identities =
                IntStream.rangeClosed(0, Id.MAX_IDENTITIES)
                        .mapToObj(i -> new Id("digest", "u" + i))
                        .toArray(Id[]::new);
        assertEquals(TOO_LARGE, members.write(client, create("/a", 0), identities));
        assertInstanceOf(
                TxnResult.Created.class, members.write(client, create("/a", 0), Id.ANYONE));
    }

    @Test
    @DisplayName("members of this release accept any write, whatever their jute.maxbuffer")
    void differentLimits() {
        var members = new InMemoryEnsemble(MemberKind.DEFAULT, new MemberKind(1024, false), LARGE);
        assertEquals(3, members.leader().myid);
        var write = create("/a", 8_000_000);
        assertInstanceOf(
                TxnResult.Created.class, members.write(members.leader(), write, Id.ANYONE));
        assertEquals(8_000_000, dataLength(members.all.getFirst()), "replicated");
    }

    @Test
    @DisplayName("a leader refuses a write that a member of the previous release does not accept")
    void oldMember() {
        var members = new InMemoryEnsemble(MemberKind.OLD, MemberKind.DEFAULT, LARGE);
        assertEquals(3, members.leader().myid);
        assertEquals(
                TOO_LARGE, members.write(members.leader(), create("/a", 5_000_000), Id.ANYONE));
        assertInstanceOf(
                TxnResult.Created.class,
                members.write(members.leader(), create("/a", 4_000_000), Id.ANYONE));

        // The disconnected member needs the log later, so its limit still counts.
        members.cutOff(members.all.getFirst());
        assertEquals(
                TOO_LARGE, members.write(members.leader(), create("/b", 5_000_000), Id.ANYONE));
    }

    @Test
    @DisplayName(
            "a follower forwards no write that a leader of the previous release does not accept")
    void oldLeader() {
        var members = new InMemoryEnsemble(LARGE, MemberKind.DEFAULT, MemberKind.OLD);
        assertEquals(3, members.leader().myid);
        TestMember client = members.all.getFirst();
        assertEquals(TOO_LARGE, members.write(client, create("/a", 5_000_000), Id.ANYONE));
        assertTrue(
                client.warnings.getFirst().contains("jute.maxbuffer"), client.warnings::toString);
        assertInstanceOf(
                TxnResult.Created.class, members.write(client, create("/a", 4_000_000), Id.ANYONE));
    }

    @Test
    @DisplayName("a large write of one leader reaches all members under the next one")
    void nextLeader() {
        var members = new InMemoryEnsemble(MemberKind.DEFAULT, MemberKind.DEFAULT, LARGE);
        TestMember late = members.all.getFirst();
        members.cutOff(late);
        assertInstanceOf(
                TxnResult.Created.class,
                members.write(members.leader(), create("/a", 8_000_000), Id.ANYONE));
        members.cutOff(members.leader());
        members.link(late);
        members.until(late.member::isServing);
        assertEquals(8_000_000, dataLength(late));
    }
}
