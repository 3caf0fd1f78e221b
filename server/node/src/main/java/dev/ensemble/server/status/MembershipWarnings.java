package dev.ensemble.server.status;

import dev.ensemble.server.config.Config;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Zxid;

import java.util.ArrayList;
import java.util.List;

/// Reports where the `server.N` lines of the file differ from the committed membership, which is
/// the one in effect (safety rule 14).
public final class MembershipWarnings {
    private static final String REMEDY =
            ". The committed one is in effect. To commit the file's, run"
                    + " on the leader's host: ensemble admin apply-members --config"
                    + " FILE";

    private MembershipWarnings() {}

    public static List<String> of(Config config, QuorumConfig inForce) {
        if (inForce.version() == 0 || config.membership().standalone()) {
            return List.of();
        }
        // An operator generates the file and changes the membership itself.
        String remedy = config.admin().access().operatorKeys() == null ? REMEDY : "";
        var declared = config.membership().declared().members();
        var committed = inForce.members();
        var warnings = new ArrayList<String>();
        if (!declared.keySet().equals(committed.keySet())) {
            warnings.add(
                    "the file declares members %s, but the committed configuration %s has %s%s"
                            .formatted(
                                    declared.keySet(),
                                    Zxid.text(inForce.version()),
                                    committed.keySet(),
                                    remedy));
        }
        declared.forEach((id, member) -> {
            var other = committed.get(id);
            boolean isProvisional = id == config.membership().provisional();
            if (other != null
                    && !other.text()
                            .equals(
                                    (isProvisional ? member.withHost(other.host()) : member)
                                            .text())) {
                warnings.add(
                        "the file declares server.%d=%s, but the committed configuration has %s%s"
                                .formatted(id, member.text(), other.text(), remedy));
            }
        });
        return warnings;
    }
}
