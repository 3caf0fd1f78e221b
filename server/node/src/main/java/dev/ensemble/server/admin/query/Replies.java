package dev.ensemble.server.admin.query;

import dev.ensemble.server.diagnosis.api.MissingMember;

import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;

/// What all members replied to one question.
///
/// @param byMember the replies by myid, in ascending order
public record Replies<A>(SortedMap<Integer, A> byMember, List<MissingMember> missing) {
    /// Returns one part of each reply, by myid.
    public <T> SortedMap<Integer, T> map(Function<A, T> part) {
        var parts = new TreeMap<Integer, T>();
        byMember.forEach((myid, reply) -> parts.put(myid, part.apply(reply)));
        return parts;
    }

    /// Returns the items of all replies in one list.
    public <T> List<T> all(Function<A, List<T>> items) {
        return byMember.values().stream().flatMap(reply -> items.apply(reply).stream()).toList();
    }
}
