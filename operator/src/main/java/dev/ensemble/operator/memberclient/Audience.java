package dev.ensemble.operator.memberclient;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.Labels;

/// The members that a signed request is meant for.
///
/// The id alone is not enough. Anyone who may edit PVCs can give their own Ensemble the id of one
/// that is currently deleted, and would then receive tokens for it. The domain contains the
/// namespace, and a member rejects a token for a domain that its own host name is not in.
///
/// @param ensembleId id of the ensemble's data
/// @param domain DNS domain of the members' host names
public record Audience(String ensembleId, String domain) {
    public static Audience of(Ensemble ensemble, String ensembleId) {
        return new Audience(
                ensembleId,
                "%s.%s.svc"
                        .formatted(
                                Labels.peers(ensemble.getMetadata().getName()),
                                ensemble.getMetadata().getNamespace()));
    }
}
