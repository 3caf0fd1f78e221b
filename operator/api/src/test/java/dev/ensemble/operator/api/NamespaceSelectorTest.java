package dev.ensemble.operator.api;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.fabric8.kubernetes.client.utils.KubernetesSerialization;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.Map;

final class NamespaceSelectorTest {
    @ParameterizedTest(name = "{0}")
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '~',
            value = {
                "{}                                                             | true",
                "{matchLabels: {team: a}}                                       | true",
                "{matchLabels: {team: b}}                                       | false",
                "{matchLabels: {team: a, stage: test}}                          | false",
                "{matchExpressions: [{key: team, operator: In, values: [a, b]}]} | true",
                "{matchExpressions: [{key: team, operator: In, values: [b]}]}   | false",
                "{matchExpressions: [{key: x, operator: In, values: [b]}]}      | false",
                "{matchExpressions: [{key: team, operator: NotIn, values: [a]}]} | false",
                "{matchExpressions: [{key: x, operator: NotIn, values: [a]}]}   | true",
                "{matchExpressions: [{key: team, operator: Exists}]}            | true",
                "{matchExpressions: [{key: team, operator: DoesNotExist}]}      | false",
                "{matchLabels: {team: a}, matchExpressions: [{key: x, operator: Exists}]} | false",
            })
    void selectsAsKubernetesDoes(String selector, boolean selected) {
        var read =
                new KubernetesSerialization()
                        .unmarshal("---\n" + selector, NamespaceSelector.class);
        assertEquals(selected, read.selects(Map.of("team", "a")));
    }
}
