package dev.ensemble.server.admin.members;

import java.util.List;
import java.util.SortedMap;
import java.util.function.Function;

/// What all members replied to one question.
///
/// @param byMember the replies by myid, in ascending order
public record Replies<A>(SortedMap<Integer, A> byMember, List<MissingMember> missing) {
    /// Returns the items of all replies in one list.
    public <T> List<T> all(Function<A, List<T>> items) {
        return byMember.values().stream().flatMap(reply -> items.apply(reply).stream()).toList();
    }
}
