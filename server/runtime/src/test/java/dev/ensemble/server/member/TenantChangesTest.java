package dev.ensemble.server.member;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.member.InMemoryEnsemble.MemberKind;
import dev.ensemble.server.member.InMemoryEnsemble.TestMember;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.tree.TenantLimits;
import dev.ensemble.server.tree.request.TenantChange;

import org.junit.jupiter.api.Test;

import java.util.List;

/// Tenant changes during a leader change.
final class TenantChangesTest {
    private static final TenantChange REGISTRATION =
            new TenantChange.Register(
                    "/search/solr",
                    "search/solr",
                    List.of(new Id("digest", "solr:1")),
                    false,
                    TenantLimits.NONE,
                    -1);

    private final InMemoryEnsemble ensemble =
            new InMemoryEnsemble(MemberKind.DEFAULT, MemberKind.DEFAULT, MemberKind.DEFAULT);
    private long requests;

    private AdminAnswer ask(TestMember member) {
        long request = ++requests;
        member.arrived.add(new Input.ChangeTenant(request, REGISTRATION));
        ensemble.until(() -> !answers(member, request).isEmpty());
        return answers(member, request).getFirst();
    }

    private static List<AdminAnswer> answers(TestMember member, long request) {
        return member.outputs.stream()
                .filter(Output.AdminAnswered.class::isInstance)
                .map(Output.AdminAnswered.class::cast)
                .filter(each -> each.adminRequestId() == request)
                .map(Output.AdminAnswered::answer)
                .toList();
    }

    @Test
    void theAnswerComesOnceTheChangeIsCommitted() {
        var done = assertInstanceOf(AdminAnswer.TenantChanged.class, ask(ensemble.leader()));
        assertNotNull(done.tree().stat("/search/solr"));
        ensemble.until(() ->
                ensemble.all.stream()
                        .allMatch(one -> one.member.tree().stat("/search/solr") != null));
        long zxid = ensemble.leader().member.tree().zxid();
        assertInstanceOf(AdminAnswer.TenantChanged.class, ask(ensemble.leader()));
        assertEquals(zxid, ensemble.leader().member.tree().zxid(), "repeated: nothing to log");
    }

    @Test
    void aFollowerNamesTheLeader() {
        var rejected = assertInstanceOf(AdminAnswer.NotLeader.class, ask(ensemble.follower()));
        assertEquals(ensemble.leader().myid, rejected.leader());
    }

    /// The request is in the log of the partitioned leader. Whether the change was made is unknown,
    /// so the operator retries, and the next leader makes it.
    @Test
    void aRequestThatWasCutOffIsRepeatedAtTheNextLeader() {
        TestMember first = ensemble.leader();
        ensemble.cutOff(first);
        first.arrived.add(new Input.ChangeTenant(++requests, REGISTRATION));
        long request = requests;
        ensemble.until(() -> !answers(first, request).isEmpty());
        assertInstanceOf(AdminAnswer.NotLeader.class, answers(first, request).getFirst());
        ensemble.until(() ->
                ensemble.all.stream().anyMatch(one -> one != first && one.member.isProposing()));
        TestMember next =
                ensemble.all.stream()
                        .filter(one -> one != first && one.member.isProposing())
                        .findFirst()
                        .orElseThrow();
        assertInstanceOf(AdminAnswer.TenantChanged.class, ask(next));
        ensemble.link(first);
        ensemble.until(() -> first.member.tree().stat("/search/solr") != null);
        assertTrue(first.member.peer().isInSync());
    }
}
