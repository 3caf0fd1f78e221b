/// Counters that grow while a member runs. Start with [dev.ensemble.server.metrics.Summary], which
/// keeps the distribution of values.
///
/// Imports no other package of the server; the class that counts owns its summaries.
@NullMarked
package dev.ensemble.server.metrics;

import org.jspecify.annotations.NullMarked;
