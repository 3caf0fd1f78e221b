package dev.ensemble.operator.resources;

import dev.ensemble.operator.api.EnsembleSpec;

import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.api.model.ResourceRequirements;
import io.fabric8.kubernetes.api.model.ResourceRequirementsBuilder;

import org.jspecify.annotations.Nullable;

import java.math.BigDecimal;
import java.util.Map;
import java.util.TreeMap;

/// CPU and memory of the server's container, and the matching heap size. An amount that the spec
/// omits gets a default: without a memory limit the JVM would size its heap by the node's memory,
/// and a pod without requests is the first to be evicted.
public final class ContainerResources {
    private static final String CPU = "cpu";
    private static final String MEMORY = "memory";
    private static final Quantity DEFAULT_CPU = new Quantity("250m");
    private static final Quantity DEFAULT_MEMORY = new Quantity("1Gi");
    private static final int PERCENT = 100;
    private static final long GIB = 1L << 30;

    /// With this `maxRAMPercentage` the heap gets a larger share of the memory above 1Gi, because
    /// the JVM's non-heap memory hardly grows. The API server stores the default in the resource,
    /// so it is indistinguishable from the same value set by a user.
    private static final int DEFAULT_HEAP_PERCENT = 60;

    private static final int LARGE_HEAP_PERCENT = 80;

    private ContainerResources() {}

    /// @param templateVersion version of the pod template, see [PodDefaults]
    /// @throws InvalidSpecException if the spec's resources are invalid in a pod
    public static ResourceRequirements of(EnsembleSpec spec, int templateVersion)
            throws InvalidSpecException {
        String field =
                spec.resources() != null ? "spec.resources" : "spec.podTemplate.spec.resources";
        ResourceRequirements given =
                FreeFormFields.parse(field, spec.containerResources(), ResourceRequirements.class);
        if (given != null && templateVersion == PodDefaults.FIRST_TEMPLATE) {
            return given;
        }
        Map<String, Quantity> requests = copy(given == null ? null : given.getRequests());
        Map<String, Quantity> limits = copy(given == null ? null : given.getLimits());
        BigDecimal cpuLimit = parseAmount(field + ".limits.cpu", limits.get(CPU));
        BigDecimal memoryLimit = parseAmount(field + ".limits.memory", limits.get(MEMORY));
        if (memoryLimit == null) {
            limits.put(MEMORY, requests.getOrDefault(MEMORY, DEFAULT_MEMORY));
        } else if (memoryLimit.signum() == 0) {
            limits.remove(MEMORY);
        }
        requests.putIfAbsent(MEMORY, limits.getOrDefault(MEMORY, DEFAULT_MEMORY));
        boolean little =
                cpuLimit != null && cpuLimit.compareTo(DEFAULT_CPU.getNumericalAmount()) < 0;
        requests.putIfAbsent(CPU, little ? limits.get(CPU) : DEFAULT_CPU);
        for (Map.Entry<String, Quantity> each : requests.entrySet()) {
            String path = field + ".requests." + each.getKey();
            BigDecimal request = parseAmount(path, each.getValue());
            BigDecimal limit =
                    parseAmount(field + ".limits." + each.getKey(), limits.get(each.getKey()));
            if (request != null && limit != null && request.compareTo(limit) > 0) {
                throw new InvalidSpecException(
                        path,
                        "'%s' is invalid; expected at most the limit, %s"
                                .formatted(each.getValue(), limits.get(each.getKey())));
            }
        }
        return (given == null
                        ? new ResourceRequirementsBuilder()
                        : new ResourceRequirementsBuilder(given))
                .withRequests(requests)
                .withLimits(limits)
                .build();
    }

    private static Map<String, Quantity> copy(@Nullable Map<String, Quantity> given) {
        return given == null ? new TreeMap<>() : new TreeMap<>(given);
    }

    private static @Nullable BigDecimal parseAmount(String field, @Nullable Quantity quantity)
            throws InvalidSpecException {
        try {
            return quantity == null ? null : quantity.getNumericalAmount();
        } catch (IllegalArgumentException e) {
            throw new InvalidSpecException(
                    field,
                    "'%s' is invalid; expected a quantity such as 500m or 2Gi".formatted(quantity));
        }
    }

    /// Returns the JVM options for the heap size: a share of the memory limit, or of the memory
    /// request if there is no limit.
    public static String heapOption(
            EnsembleSpec.Jvm jvm, ResourceRequirements resources, int templateVersion) {
        Quantity limit = resources.getLimits() == null ? null : resources.getLimits().get(MEMORY);
        int percent = jvm.maxRAMPercentage();
        if (templateVersion == PodDefaults.FIRST_TEMPLATE) {
            return "-XX:MaxRAMPercentage=" + percent;
        }
        Quantity memory =
                limit != null
                        ? limit
                        : resources.getRequests().getOrDefault(MEMORY, DEFAULT_MEMORY);
        long bytes = memory.getNumericalAmount().longValue();
        String direct = "";
        if (percent == DEFAULT_HEAP_PERCENT
                && bytes > GIB
                && templateVersion > PodDefaults.FIFTH_TEMPLATE) {
            percent =
                    (int)
                            (LARGE_HEAP_PERCENT
                                    - (double) GIB / bytes * (LARGE_HEAP_PERCENT - percent));
            // The JVM's default is the heap size, far more than such a pod has left.
            direct =
                    " -XX:MaxDirectMemorySize=%dm"
                            .formatted((bytes >> 20) * (PERCENT - percent) / PERCENT * 3 / 4);
        }
        return (limit != null
                        ? "-XX:MaxRAMPercentage=" + percent
                        : "-Xmx%dm".formatted((bytes * percent / PERCENT) >> 20))
                + direct;
    }
}
