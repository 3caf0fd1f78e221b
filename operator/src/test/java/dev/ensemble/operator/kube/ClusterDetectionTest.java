package dev.ensemble.operator.kube;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

import java.util.List;

/// Tests how the operator learns about its cluster.
final class ClusterDetectionTest {
    @Test
    void dnsDomainIsThatOfTheServices() {
        assertEquals(
                "corp.example",
                ClusterDetection.dnsDomain(
                        List.of(
                                "nameserver 10.0.0.10",
                                "search shop.svc.corp.example svc.corp.example corp.example")));
        assertEquals("cluster.local", ClusterDetection.dnsDomain(List.of("search example.org")));
    }
}
