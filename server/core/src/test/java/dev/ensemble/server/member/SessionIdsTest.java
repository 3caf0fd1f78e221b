package dev.ensemble.server.member;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.ensemble.server.model.AclRules;
import dev.ensemble.server.model.Session;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.tree.StateChange;
import dev.ensemble.server.tree.Tree;

import org.junit.jupiter.api.Test;

/// Session ids stay unique although they hold only part of the epoch.
final class SessionIdsTest {
    private static final int SURVIVORS = 10;

    @Test
    void newSessionNeverReplacesOneFromAnEpochWithTheSameLowBits() {
        byte[] password = new byte[Session.PASSWORD_BYTES];
        var loader = new Tree.Loader(Tree.initial());
        for (int counter = 1; counter <= SURVIVORS; counter++) {
            long id = Session.id(1, Zxid.of((1 << 23) + 1, counter));
            loader.accept(new StateChange.PutSession(new Session(id, 4000, password, 1, 0)));
        }
        var alone =
                new SingleMember(
                                AclRules.PERMIT_ALL,
                                MemberOptions.DEFAULT,
                                _ -> {},
                                loader.finish())
                        .serving();
        alone.step(new Input.Connect(1, 0, 4000, password));
        alone.persist();
        Tree tree = alone.outputs(Output.Published.class).getLast().applied().tree();
        assertEquals(SURVIVORS + 1, tree.sessionCount());
        assertEquals(Zxid.of(1, SURVIVORS + 1), tree.zxid());
    }
}
