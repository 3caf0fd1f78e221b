package dev.ensemble.operator.resources;

import io.fabric8.kubernetes.api.model.ServiceAccount;
import io.fabric8.kubernetes.api.model.ServiceAccountBuilder;

/// The ServiceAccount of the members. It has no permissions and no token, because members never
/// talk to the API server.
public final class MemberServiceAccount {
    private MemberServiceAccount() {}

    public static ServiceAccount of(RenderContext context) {
        return new ServiceAccountBuilder()
                .withMetadata(context.metadata(context.name()))
                .withAutomountServiceAccountToken(false)
                .build();
    }
}
