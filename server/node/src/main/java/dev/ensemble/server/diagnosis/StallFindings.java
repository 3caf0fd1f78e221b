package dev.ensemble.server.diagnosis;

import dev.ensemble.server.diagnosis.api.Finding;
import dev.ensemble.server.diagnosis.api.MemberEvent;
import dev.ensemble.server.diagnosis.api.Units;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/// Finds the significant stalls among the events of all members.
final class StallFindings {
    /// Stalls of one kind and member are worth a finding if one was this long, or if they were
    /// frequent. A few short ones are normal, and every JVM pauses during startup.
    private static final long LONG_MILLIS = 1000;

    private static final int FREQUENT_SYNCS = 3;
    private static final int FREQUENT_OTHERS = 10;

    private StallFindings() {}

    /// Returns at most one finding for each member and kind of stall, the most frequent first.
    public static List<Finding> of(List<MemberEvent> events) {
        Map<String, List<MemberEvent>> groups =
                events.stream()
                        .filter(MemberEvent::delaysRequests)
                        .collect(
                                Collectors.groupingBy(
                                        MemberEvent::label, TreeMap::new, Collectors.toList()));
        return groups.values().stream()
                .filter(group ->
                        longestMillis(group) >= LONG_MILLIS
                                || count(group)
                                        >= (isDisk(group) ? FREQUENT_SYNCS : FREQUENT_OTHERS))
                .sorted(Comparator.comparingInt(StallFindings::count).reversed())
                .map(StallFindings::finding)
                .toList();
    }

    private static Finding finding(List<MemberEvent> group) {
        MemberEvent any = group.getFirst();
        String text =
                switch (any.kind()) {
                    case MemberEvent.SLOW_DISK ->
                            "The disk of member %d is slow: %s of its log took up to %s.";
                    case MemberEvent.PAUSE ->
                            "The process of member %d was paused %s, for up to %s: check its"
                                    + " garbage collection, CPU limit and swapping.";
                    case MemberEvent.NO_LEADER ->
                            "Member %d was without a leader %s, for up to %s.";
                    default ->
                            "Replication on member %d was blocked by other work %s, for up to %s:"
                                    + " its log names the requests.";
                };
        boolean isDisk = isDisk(group);
        return new Finding(
                isDisk ? "slowDisk" : "stall",
                text.formatted(
                        any.member(),
                        Units.count(count(group), isDisk ? "sync" : "time"),
                        Units.duration(longestMillis(group))),
                any.member(),
                null,
                null);
    }

    private static boolean isDisk(List<MemberEvent> group) {
        return group.getFirst().kind().equals(MemberEvent.SLOW_DISK);
    }

    private static int count(List<MemberEvent> group) {
        return group.stream().mapToInt(MemberEvent::count).sum();
    }

    private static long longestMillis(List<MemberEvent> group) {
        return group.stream().mapToLong(MemberEvent::longestMillis).max().orElse(0);
    }
}
