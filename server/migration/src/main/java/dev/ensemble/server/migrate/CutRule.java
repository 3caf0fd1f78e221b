package dev.ensemble.server.migrate;

import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Zxid;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;

/// Decides which servers stop in which order, and whose data is kept. Pure, and the same on all
/// hosts.
///
/// The *deciders* are the voters with the lowest ids, just enough that the other voters are not a
/// quorum. So once all deciders are stopped, ZooKeeper commits nothing more, and every quorum that
/// it ever had contains a decider. The newest log among them therefore has every acknowledged
/// write. The set is fixed and their logs no longer change, so only one host can find that it has
/// the newest.
record CutRule(QuorumConfig ensemble) {
    List<Integer> deciders() {
        var deciders = new ArrayList<Integer>();
        for (int voter : new TreeSet<>(ensemble.voters())) {
            if (ensemble.isQuorum(each -> !deciders.contains(each))) {
                deciders.add(voter);
            }
        }
        return deciders;
    }

    /// Returns the deciders that stop before this one. A leader stops last, which avoids an
    /// election. Safety does not depend on the order.
    ///
    /// @param leader 0 if it is unknown
    List<Integer> predecessors(int myid, int leader) {
        return deciders().stream()
                .sorted(Comparator.comparing(each -> each == leader))
                .takeWhile(each -> each != myid)
                .toList();
    }

    /// Returns the host that cuts over, or 0 until all deciders have reported that they are
    /// stopped.
    int winner(Map<Integer, HostReport> reports) {
        List<HostReport> stopped =
                deciders().stream()
                        .map(reports::get)
                        .filter(each -> each != null && each.is(HostReport.State.STOPPED))
                        .toList();
        return stopped.size() < deciders().size()
                ? 0
                : Collections.max(stopped, HostReport.BY_HISTORY.thenComparingInt(HostReport::myid))
                        .myid();
    }

    /// Returns whether a stopped host may restart ZooKeeper, because nobody has cut over and nobody
    /// can without a new report of this host.
    ///
    /// @param others the reports of the other deciders
    static boolean mayAbort(Collection<HostReport> others) {
        return others.stream().noneMatch(each -> each.is(HostReport.State.CUT))
                && (others.stream().anyMatch(each -> each.is(HostReport.State.ZOOKEEPER))
                        || others.stream().allMatch(each -> each.is(HostReport.State.ABORTING)));
    }

    /// Returns the epoch of a host's export in a rollback. Equal logs get equal epochs, and newer
    /// logs later ones. So every quorum of ZooKeeper elects a server with all acknowledged writes,
    /// which sends a snapshot to those that differ.
    static long exportEpoch(HostReport own, Collection<HostReport> all) {
        return firstExportEpoch(all)
                + all.stream().filter(each -> HostReport.BY_HISTORY.compare(each, own) < 0).count();
    }

    /// Returns an epoch above that of every export.
    static long acceptedEpoch(Collection<HostReport> all) {
        return firstExportEpoch(all) + all.size();
    }

    private static long firstExportEpoch(Collection<HostReport> all) {
        return Zxid.epochAfterDataLoss(
                all.stream().mapToLong(HostReport::epoch).max().orElseThrow());
    }

    /// Returns a hash of all inputs of the rule. Hosts whose hashes differ ignore each other.
    int fingerprint() {
        var text = new StringBuilder();
        ensemble.members()
                .values()
                .forEach(each ->
                        text.append(each.myid())
                                .append(each.role().text())
                                .append(each.port())
                                .append(' '));
        return text.append(deciders()).toString().hashCode();
    }

    /// Returns the id of the ZooKeeper session with which a host signals that it is ready. No
    /// server creates ids this small.
    long readySession(int myid) {
        return ((fingerprint() << 8) | myid) & 0xffff_ffffL;
    }
}
