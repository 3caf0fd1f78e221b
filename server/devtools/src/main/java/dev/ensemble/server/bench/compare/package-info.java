/// The rows of `ensemble bench compare`, and their table and chart. Start with [Comparison].
@NullMarked
package dev.ensemble.server.bench.compare;

import org.jspecify.annotations.NullMarked;
