package dev.ensemble.operator.controller.ensemble;

import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.plan.Facts;

import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.EnvVar;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.client.readiness.Readiness;

import org.jspecify.annotations.Nullable;

import java.util.Collection;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// Detects a spec change that would restart members with a heap too small for their tree. The first
/// such member would stop all growth of the tree, or run out of memory.
final class HeapReduction {
    private static final Pattern MAX_HEAP = Pattern.compile("-Xmx([0-9]{1,12})([kKmMgG]?)(?!\\S)");
    private static final Pattern PERCENTAGE =
            Pattern.compile("-XX:MaxRAMPercentage=([0-9]{1,3}(?:\\.[0-9]+)?)");

    private HeapReduction() {}

    /// Returns what is wrong with the spec; null if the heap is large enough, or does not shrink. A
    /// heap with which a voter is serving is always allowed, so that an increase that cannot be
    /// scheduled can be reverted.
    static @Nullable String problem(
            StatefulSet present, Collection<Pod> pods, StatefulSet desired, Facts facts) {
        long needed =
                facts.expectedMembers().stream()
                        .map(each -> each.report() == null ? null : each.report().health().tree())
                        .filter(Objects::nonNull)
                        .mapToLong(Facts.TreeUsage::heapNeededBytes)
                        .max()
                        .orElse(0);
        long heap = heapBytes(desired.getSpec().getTemplate().getSpec());
        return heap == 0 || heap >= needed || heap >= smallestHeapInUse(present, pods)
                ? null
                : "spec.resources: a heap of %d MiB is too small for the znodes, which need at least %d MiB; allow more memory, or delete znodes first"
                        .formatted(heap >> 20, needed >> 20);
    }

    private static long smallestHeapInUse(StatefulSet voters, Collection<Pod> pods) {
        String name = voters.getMetadata().getName();
        return pods.stream()
                .filter(each -> Labels.podOrdinal(name, each.getMetadata().getName()) >= 0)
                .filter(Readiness::isPodReady)
                .mapToLong(each -> heapBytes(each.getSpec()))
                .filter(bytes -> bytes > 0)
                .reduce(heapBytes(voters.getSpec().getTemplate().getSpec()), Math::min);
    }

    /// Reads the pod's spec, so that `spec.jvm.options` and `spec.podTemplate` count too.
    ///
    /// @return 0 if unknown
    private static long heapBytes(PodSpec pod) {
        return pod.getContainers().stream()
                .filter(each -> each.getName().equals("server"))
                .mapToLong(HeapReduction::heapBytes)
                .findFirst()
                .orElse(0);
    }

    private static long heapBytes(Container server) {
        String options =
                server.getEnv().stream()
                        .filter(each -> each.getName().equals("JDK_JAVA_OPTIONS"))
                        .map(EnvVar::getValue)
                        .collect(Collectors.joining(" "));
        long bytes = 0;
        Quantity limit =
                server.getResources() == null
                        ? null
                        : server.getResources().getLimits().get("memory");
        for (Matcher found = PERCENTAGE.matcher(options); limit != null && found.find(); ) {
            bytes =
                    (long)
                            (limit.getNumericalAmount().doubleValue()
                                    * Double.parseDouble(found.group(1))
                                    / 100);
        }
        for (Matcher found = MAX_HEAP.matcher(options); found.find(); ) {
            String unit = found.group(2).toLowerCase(Locale.ROOT);
            bytes = Long.parseLong(found.group(1)) << (10 * " kmg".indexOf(unit));
        }
        return bytes;
    }
}
