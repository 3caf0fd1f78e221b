package dev.ensemble.server.differential;

import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Responses in which Ensemble differs from ZooKeeper on purpose. `docs/compatibility.md` lists
/// them, too.
final class AllowedDifferences {
    private static final Pattern ANSWER = Pattern.compile("answer at -?\\d+: (-?\\d+) .*<- (.*)");

    /// @param op matches the text of the request
    /// @param original error code of ZooKeeper
    /// @param ours error code of Ensemble
    private record Allowed(Pattern op, int original, int ours, String reason) {}

    private static final List<Allowed> ALL =
            List.of(
                    new Allowed(
                            Pattern.compile("(create|setAcl).*:null]"),
                            -5,
                            -114,
                            "an ACL entry without an id is not valid; ZooKeeper fails on it"),
                    new Allowed(
                            Pattern.compile("multi.*create.*:null]"),
                            -5,
                            0,
                            "the same in a multi: the answer tells which part was refused"),
                    new Allowed(
                            Pattern.compile("multi.*create\\(21\\).*changed at"),
                            0,
                            -5,
                            "unknown flags of a createTTL in a multi fail the whole multi"));

    private AllowedDifferences() {}

    /// Returns whether the responses to this request may differ, including the zxid of a rejection.
    static boolean concern(Op op) {
        return ALL.stream().anyMatch(e -> e.op.matcher(op.text()).find());
    }

    /// Returns whether this difference is intended.
    static boolean allow(String original, String ours) {
        Matcher one = ANSWER.matcher(original);
        Matcher two = ANSWER.matcher(ours);
        if (!one.matches() || !two.matches() || !one.group(2).equals(two.group(2))) {
            return false;
        }
        int expected = Integer.parseInt(one.group(1));
        int got = Integer.parseInt(two.group(1));
        return ALL.stream()
                .anyMatch(e ->
                        e.original == expected
                                && e.ours == got
                                && e.op.matcher(one.group(2)).find());
    }
}
