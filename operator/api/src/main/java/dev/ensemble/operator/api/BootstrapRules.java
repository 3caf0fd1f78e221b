package dev.ensemble.operator.api;

import dev.ensemble.operator.api.SpecRules.Problem;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The part of [SpecRules] for `spec.bootstrap`.
final class BootstrapRules {
    private BootstrapRules() {}

    static void check(List<Problem> found, String name, EnsembleSpec.Bootstrap bootstrap) {
        EnsembleSpec.FromZooKeeper source = bootstrap.fromZooKeeper();
        long sources =
                Stream.of(
                                bootstrap.fromBackup() != null,
                                bootstrap.fromVolume() != null,
                                source != null,
                                bootstrap.awaitsMigration())
                        .filter(Boolean::booleanValue)
                        .count();
        SpecRules.check(
                found,
                sources == 1,
                "spec.bootstrap",
                sources + " sources",
                "exactly one of fromBackup, fromVolume, fromZooKeeper and fromMigration: true");
        if (bootstrap.fromBackup() != null) {
            backup(found, bootstrap.fromBackup());
        }
        EnsembleSpec.FromVolume copy = bootstrap.fromVolume();
        if (copy != null) {
            notOwnClaims(
                    found,
                    name,
                    "spec.bootstrap.fromVolume",
                    Stream.of(copy.claim(), copy.snapshotsClaim()));
        }
        if (source != null) {
            zooKeeper(found, name, source);
        }
    }

    private static void backup(List<Problem> found, EnsembleSpec.FromBackup backup) {
        SpecRules.check(
                found,
                (backup.claim() == null) != (backup.s3() == null)
                        && (backup.s3() == null || backup.s3().prefix() == null),
                "spec.bootstrap.fromBackup",
                backup.text(),
                "either claim, or s3 without a prefix");
    }

    private static void zooKeeper(
            List<Problem> found, String name, EnsembleSpec.FromZooKeeper source) {
        String places =
                Stream.of(
                                source.claims() == null ? "" : "claims",
                                source.s3() == null ? "" : "s3",
                                source.folders() == null ? "" : "folders")
                        .filter(each -> !each.isEmpty())
                        .collect(Collectors.joining(" and "));
        if (!Set.of("claims", "s3 and folders").contains(places)) {
            SpecRules.check(
                    found,
                    false,
                    "spec.bootstrap.fromZooKeeper",
                    places.isEmpty() ? "no location" : places,
                    "either claims, or s3 and folders");
            return;
        }
        List<EnsembleSpec.ZooKeeperClaim> claims =
                Objects.requireNonNullElse(source.claims(), List.of());
        List<EnsembleSpec.ZooKeeperFolder> folders =
                Objects.requireNonNullElse(source.folders(), List.of());
        String field =
                "spec.bootstrap.fromZooKeeper." + (source.s3() == null ? "claims" : "folders");
        SpecRules.check(
                found,
                source.given() * 2 > source.servers() && source.given() <= source.servers(),
                field,
                source.given() + " of " + source.servers() + " servers",
                "a majority of the servers: fewer may lack acknowledged writes");
        SpecRules.check(
                found,
                Set.copyOf(claims).size() + Set.copyOf(folders).size() == source.given(),
                field,
                Stream.concat(
                                claims.stream().map(EnsembleSpec.ZooKeeperClaim::name),
                                folders.stream().map(EnsembleSpec.ZooKeeperFolder::path))
                        .toList(),
                "each server once");
        notOwnClaims(
                found,
                name,
                "spec.bootstrap.fromZooKeeper.claims",
                claims.stream().flatMap(each -> Stream.of(each.name(), each.logClaim())));
    }

    private static void notOwnClaims(
            List<Problem> found, String name, String field, Stream<@Nullable String> claims) {
        claims.filter(each -> each != null && Labels.isMemberClaim(name, each))
                .findFirst()
                .ifPresent(each ->
                        SpecRules.check(
                                found,
                                false,
                                field,
                                each,
                                "PVCs that this Ensemble does not use for its own members:"
                                        + " give the Ensemble another name"));
    }
}
