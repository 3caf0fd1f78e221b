package dev.ensemble.server.auth.kerberos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.apache.zookeeper.server.auth.KerberosName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.util.List;
import java.util.Random;

/// Principals get the identities that ZooKeeper gives them.
final class NameRulesTest {
    private static final String PROPERTY = "zookeeper.security.auth_to_local";

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    DEFAULT | false | false | alice@R       | alice@R
                    DEFAULT | false | false | hbase/node1@R | hbase/node1@R
                    DEFAULT | true  | false | hbase/node1@R | hbase@R
                    DEFAULT | false | true  | hbase/node1@R | hbase/node1
                    DEFAULT | true  | true  | hbase/node1@R | hbase
                    DEFAULT | true  | true  | hbase/node1@X | hbase/node1@X
                    RULE:[2:$1@$0](hbase@.*)s/(.*)@.*/svc_$1/ | false | true | hbase/node1@R | svc_hbase/node1
                    RULE:[2:$1@$0](hbase@.*)s/(.*)@.*/svc_$1/ | false | true | alice@R | alice@R
                    RULE:[1:$1@$0] DEFAULT | true | true | alice@R | alice@R
                    RULE:[1:$1](b.*)DEFAULT | true | true | alice@R | alice
                    """)
    void identityFollowsRulesAndFlags(
            String rules, boolean noHost, boolean noRealm, String principal, String identity) {
        assertEquals(identity, new NameRules(rules, noHost, noRealm).identity(principal, "R"));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    RULE:[1:$1]s/a/b//L | at '/L'
                    default             | at 'default'
                    RULE:[1:$2]         | can only use $0 to $1
                    RULE:[1:$]          | can only use $0 to $1
                    RULE:[1:$1]([)      | invalid regular expression in 'RULE:[1:$1]([)'
                    """)
    void invalidRulesAreRejected(String rules, String part) {
        String message =
                ""
                        + assertThrows(
                                        IllegalArgumentException.class,
                                        () -> new NameRules(rules, true, true))
                                .getMessage();
        assertTrue(message.contains(part), message);
    }

    @Test
    void unusablePrincipalsAndReplacementsGiveNoIdentity() {
        var rules = new NameRules("RULE:[1:$1]s/a/$3/", true, true);
        for (String principal : List.of("a/b/c@R", "a\\@b@R", "alice@R")) {
            assertThrows(IllegalArgumentException.class, () -> rules.identity(principal, "R"));
        }
    }

    @Test
    void randomRulesAgreeWithZooKeeper() throws IOException {
        var random = new Random(1);
        try {
            for (int i = 0; i < 2000; i++) {
                String text = rule(random) + pick(random, "", " ", "\n ") + rule(random);
                System.setProperty(PROPERTY, text);
                KerberosName.setConfiguration();
                String principal =
                        pick(random, "alice", "hbase", "a$b")
                                + pick(random, "", "/node1", "/a.b")
                                + pick(random, "@R", "@OTHER.ORG");
                var original = new KerberosName(principal);
                assertEquals(
                        shortName(original),
                        new NameRules(text, true, true)
                                .identity(principal, original.getDefaultRealm()),
                        text + " for " + principal);
            }
        } finally {
            System.clearProperty(PROPERTY);
            KerberosName.setConfiguration();
        }
    }

    private static String shortName(KerberosName name) {
        try {
            return name.getShortName();
        } catch (IOException _) {
            return name.toString();
        }
    }

    private static String rule(Random random) {
        return pick(random, "DEFAULT", "RULE:[1:$1]", "RULE:[1:$1@$0]", "RULE:[2:$1;$2 $0]")
                .replace(
                        "]",
                        "]" + pick(random, "", "(.*@R)", "(hbase.*)", "(a)", "()") + sed(random));
    }

    private static String sed(Random random) {
        return pick(random, "", "s/@.*//", "s/a/x/", "s/a/x/g", "s/(.).*/u_$1/", "s/ #?/-/g");
    }

    private static String pick(Random random, String... choices) {
        return choices[random.nextInt(choices.length)];
    }
}
