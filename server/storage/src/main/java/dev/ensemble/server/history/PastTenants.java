package dev.ensemble.server.history;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.store.history.HistoryView;
import dev.ensemble.server.store.history.ZnodeState;
import dev.ensemble.server.tree.Tenant;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.List;

/// Translates old ACLs below a tenant's znode to the tenant's current identities.
///
/// A tenant forgets a former identity once no ACL names it. Restored as they were, old ACLs would
/// lock the tenant out, and make a replaced password or certificate valid again.
final class PastTenants {
    private final HistoryView view;
    private final PastZnodes past;

    // Paths come in order, so only the last tenant is kept.
    private @Nullable String lastPath;
    private @Nullable Tenant lastTenant;

    PastTenants(HistoryView view, PastZnodes past) {
        this.view = view;
        this.past = past;
    }

    /// Returns an old znode with its ACL translated to the tenant's current identities.
    @Nullable ZnodeState translate(String path, @Nullable ZnodeState then) throws IOException {
        Tenant now = view.tree().tenants().containing(path);
        if (then == null || now == null || now.path().equals(path)) {
            return then;
        }
        if (!now.path().equals(lastPath)) {
            lastTenant = withFormerIdentities(now);
            lastPath = now.path();
        }
        List<Acl> acl = lastTenant == null ? then.acl() : lastTenant.restrict(then.acl());
        return acl.equals(then.acl()) ? then : then.withAcl(acl);
    }

    /// Returns the tenant with its former identities as retired ones. Returns null if its path had
    /// another owner, whose data must not become readable for this one.
    private @Nullable Tenant withFormerIdentities(Tenant now) throws IOException {
        ZnodeState record = past.find(now.path(), view);
        Tenant then = record == null ? null : Tenant.of(now.path(), record.acl(), now.limits());
        return then == null || !then.owner().equals(now.owner())
                ? null
                : then.withIdentities(now.identities());
    }
}
