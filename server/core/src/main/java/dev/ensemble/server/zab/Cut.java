package dev.ensemble.server.zab;

import java.util.Comparator;
import java.util.List;

/// Two running members that cannot reach each other, the lower myid first.
public record Cut(int member, int other) implements Comparable<Cut> {
    private static final Comparator<Cut> ORDER =
            Comparator.comparingInt(Cut::member).thenComparingInt(Cut::other);

    public List<Integer> members() {
        return List.of(member, other);
    }

    public String text() {
        return "member " + member + " cannot reach member " + other;
    }

    @Override
    public int compareTo(Cut cut) {
        return ORDER.compare(this, cut);
    }
}
