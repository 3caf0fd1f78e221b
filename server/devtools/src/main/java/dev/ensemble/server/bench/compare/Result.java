package dev.ensemble.server.bench.compare;

import dev.ensemble.server.bench.load.Median;

import java.util.ArrayList;
import java.util.List;

/// One row of a [Comparison].
///
/// @param isMoreBetter whether a higher value is better, as for rates
/// @param ratio median of Ensemble's value divided by ZooKeeper's
/// @param limit the best value that network and disk allow; NaN if there is none
/// @param etcd NaN if etcd was not measured
public record Result(
        String name,
        boolean isMoreBetter,
        Figure ensemble,
        Figure zooKeeper,
        double ratio,
        double low,
        double high,
        double limit,
        double etcd) {
    /// @param remark shown after the value; may be empty
    public record Figure(double value, String remark) {}

    /// @param ensemble one value for each round, as in `zooKeeper`
    static Result of(
            String name, boolean isMoreBetter, List<Double> ensemble, List<Double> zooKeeper) {
        List<Double> ratios = new ArrayList<>();
        for (int i = 0; i < ensemble.size(); i++) {
            ratios.add(ensemble.get(i) / zooKeeper.get(i));
        }
        ratios.sort(null);
        return new Result(
                name,
                isMoreBetter,
                new Figure(Median.of(ensemble), ""),
                new Figure(Median.of(zooKeeper), ""),
                Median.of(ratios),
                ratios.getFirst(),
                ratios.getLast(),
                Double.NaN,
                Double.NaN);
    }

    /// Returns the result of a single measurement of each product.
    static Result of(String name, boolean isMoreBetter, Figure ensemble, Figure zooKeeper) {
        double ratio = ensemble.value() / zooKeeper.value();
        return new Result(
                name,
                isMoreBetter,
                ensemble,
                zooKeeper,
                ratio,
                ratio,
                ratio,
                Double.NaN,
                Double.NaN);
    }

    Result withLimit(double best) {
        return new Result(name, isMoreBetter, ensemble, zooKeeper, ratio, low, high, best, etcd);
    }

    Result withEtcd(double value) {
        return new Result(name, isMoreBetter, ensemble, zooKeeper, ratio, low, high, limit, value);
    }

    boolean hasLimit() {
        return !Double.isNaN(limit);
    }
}
