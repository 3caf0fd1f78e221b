package dev.ensemble.server.diagnosis;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.ensemble.server.admin.query.Caller;
import dev.ensemble.server.auth.AuthSchemes;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.tree.AppliedTxn;
import dev.ensemble.server.tree.Tree;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.stream.Stream;

final class SubtreeGrowthTest {
    private final SubtreeGrowth growth = new SubtreeGrowth(32);
    private Tree tree = Tree.initial();

    /// Applies a transaction. An update before each one ensures that it is sampled.
    private void apply(Txn txn) {
        growth.update(tree, System.currentTimeMillis());
        AppliedTxn applied = tree.apply(tree.zxid() + 1, new TxnHeader(0, 0, 0, 0, 0), txn);
        growth.applied(tree, applied);
        tree = applied.tree();
    }

    private void create(String... paths) {
        Stream.of(paths).forEach(path -> apply(new Txn.Create(path, new byte[0], Acl.OPEN, 0)));
    }

    private List<String> changes() {
        var caller = new Caller(Caller.Access.FULL, List.of(), "test", "127.0.0.1", null);
        return growth
                .largestChanges(new PathAccess(tree, new AuthSchemes(false, null), caller), "/")
                .stream()
                .map(change -> change.path() + " " + change.znodes())
                .toList();
    }

    @Test
    void onlyTheSubtreesThatAccountForAChangeAreListed() {
        create("/app", "/app/queue", "/app/churn", "/app/users");
        for (int i = 0; i < 200; i++) {
            create(
                    "/app/queue/q" + i,
                    "/app/users/u" + i,
                    "/app/users/u" + i + "/profile",
                    "/app/churn/c");
            apply(new Txn.Delete("/app/churn/c"));
        }
        assertEquals(List.of("/app/users 400", "/app/queue 200"), changes());
    }

    @Test
    void changeIsForgottenAndALaterDeleteShowsAsShrinking() {
        create("/app", "/app/a", "/app/b");
        for (int minute = 1; minute <= 17; minute++) {
            growth.update(tree, System.currentTimeMillis() + minute * 61_000L);
        }
        assertEquals(List.of(), changes());
        Stream.of("/app/a", "/app/b", "/app").forEach(path -> apply(new Txn.Delete(path)));
        assertEquals(List.of("/app -3"), changes());
    }
}
