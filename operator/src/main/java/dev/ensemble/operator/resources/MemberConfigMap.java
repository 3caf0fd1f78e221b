package dev.ensemble.operator.resources;

import dev.ensemble.operator.api.Labels;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.ConfigMapBuilder;

import java.util.Map;

/// The ConfigMap with `zoo.cfg` and the public keys with which members authenticate the operator.
/// It has a fixed name, because a new name in the pod template would restart all members at each
/// membership change.
public final class MemberConfigMap {
    public static final String ZOO_CFG = "zoo.cfg";
    static final String OPERATOR_KEYS = "operator-keys.pem";

    private MemberConfigMap() {}

    public static ConfigMap of(RenderContext context) {
        return new ConfigMapBuilder()
                .withMetadata(context.metadata(Labels.config(context.name()), annotations(context)))
                .addToData(ZOO_CFG, context.zooCfg().text())
                .addToData(OPERATOR_KEYS, context.defaults().operatorKeys())
                .addToData(KerberosFiles.configFiles(context.spec()))
                .build();
    }

    private static Map<String, String> annotations(RenderContext context) {
        Map<String, String> annotations = context.identityAnnotations();
        if (context.observerCount() > 0) {
            annotations.put(Labels.OBSERVERS, Integer.toString(context.observerCount()));
        }
        return annotations;
    }
}
