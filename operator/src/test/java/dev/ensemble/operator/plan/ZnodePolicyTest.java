package dev.ensemble.operator.plan;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.ensemble.operator.api.EnsembleZnodeSpec;
import dev.ensemble.operator.resources.Specs;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.Map;
import java.util.Objects;

final class ZnodePolicyTest {
    private static ZnodePolicy policy(String znodes) {
        return new ZnodePolicy(
                "platform", Objects.requireNonNull(Specs.parse("znodes: " + znodes).znodes()));
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    {}                                                              | ADMITTED | ADMITTED
                    {matchLabels: {NAME: search}}                                   | ADMITTED | ADMITTED
                    {matchLabels: {NAME: other}}                                    | DENIED   | DENIED
                    {matchLabels: {tier: test}}                                     | ADMITTED | UNKNOWN
                    {matchLabels: {NAME: other, tier: test}}                        | DENIED   | DENIED
                    {matchExpressions: [{key: tier, operator: DoesNotExist}]}       | DENIED   | UNKNOWN
                    {matchExpressions: [{key: tier, operator: NotIn, values: [test]}]} | DENIED | UNKNOWN
                    {matchExpressions: [{key: NAME, operator: NotIn, values: [a]}]} | ADMITTED | ADMITTED
                    {matchExpressions: [{key: NAME, operator: In, values: [a]}]}    | DENIED   | DENIED
                    null                                                            | DENIED   | DENIED
                    """)
    void unknownLabelsAdmitNobody(
            String selector, ZnodePolicy.Admission readable, ZnodePolicy.Admission forbidden) {
        ZnodePolicy policy =
                policy(
                        "{namespaceSelector: %s}"
                                .formatted(selector.replace("NAME", ZnodePolicy.NAME_LABEL)));
        assertEquals(
                readable,
                policy.admission(
                        "search", _ -> Map.of(ZnodePolicy.NAME_LABEL, "search", "tier", "test")));
        assertEquals(forbidden, policy.admission("search", _ -> null));
        assertEquals(ZnodePolicy.Admission.ADMITTED, policy.admission("platform", _ -> null));
    }

    @ParameterizedTest(name = "{0} at {1}")
    @CsvSource({
        "search, /search/solr, true",
        "search, /search, true",
        "search, /search2/solr, false",
        "search, /shop, false",
        "search, /solr/a, true",
        "search, /solr2, false",
        "shop, /solr, false",
        "solr, /solr, false",
        "solr, /solr/a, false",
        "platform, /anything, true"
    })
    void otherNamespacesStayBelowTheirOwnPath(String namespace, String path, boolean allowed) {
        assertEquals(
                allowed,
                policy("{extraPaths: [{namespace: search, path: /solr}]}")
                        .allowsPath(namespace, path));
    }

    @ParameterizedTest(name = "{0}, asks for {1} znodes")
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    {}                                                  |    |    |      | false
                    {}                                                  | 50 | 50 |      | false
                    {defaultQuota: {znodes: 10, data: 1Ki}}             |    | 10 | 1024 | false
                    {defaultQuota: {znodes: 10, data: 1Ki}}             | 50 | 50 | 1024 | false
                    {maxQuota: {znodes: 20, data: 2Ki}}                 |    | 20 | 2048 | false
                    {maxQuota: {znodes: 20}}                            | 50 | 20 |      | true
                    {maxQuota: {znodes: 20}}                            | 20 | 20 |      | false
                    {defaultQuota: {znodes: 30}, maxQuota: {znodes: 20}} |   | 20 |      | false
                    """)
    void quotaHasADefaultAndAMaximum(
            String spec,
            @Nullable Long asked,
            @Nullable Long znodes,
            @Nullable Long bytes,
            boolean capped) {
        var quota = new EnsembleZnodeSpec.Quota(asked, null);
        assertEquals(znodes, policy(spec).limits(quota, null).get("znodes"));
        assertEquals(bytes, policy(spec).limits(quota, null).get("bytes"));
        assertEquals(capped, policy(spec).isCapped(quota, null));
    }

    @ParameterizedTest(name = "{0} as {2}")
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    search   | Certificate | CN=solr,O=search  | true
                    search   | Certificate | CN=solr,O=shop    | false
                    search   | Certificate | CN=solr,O=search2 | false
                    search   | SASL        | CN=solr,O=search  | false
                    search   | SASL        | search            | true
                    search   | SASL        | search/host       | false
                    platform | SASL        | anyone            | true
                    """)
    void otherNamespacesUseOnlyAllowedIdentities(
            String namespace, EnsembleZnodeSpec.IdentityType type, String name, boolean allowed) {
        ZnodePolicy policy =
                policy(
                        "{allowedIdentities: [{type: Certificate, name: 'CN=*,O=$(NAMESPACE)'},"
                                + " {type: SASL, name: '$(NAMESPACE)'}]}");
        assertEquals(
                allowed,
                policy.allowsIdentity(namespace, new EnsembleZnodeSpec.Identity(type, name)));
    }
}
