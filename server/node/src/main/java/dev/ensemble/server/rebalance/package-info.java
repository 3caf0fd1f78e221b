/// Spreads client sessions evenly over the members. [RebalancePlan] decides, [RebalanceRun] does it
/// round by round, and [RebalanceRoutes] starts, reports and stops runs.
@NullMarked
package dev.ensemble.server.rebalance;

import org.jspecify.annotations.NullMarked;
