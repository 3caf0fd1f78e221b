/// The client for the admin port of running members. A member that does not reply is unknown, and
/// unknown never counts as "no". Start with [EnsembleClient].
@NullMarked
package dev.ensemble.operator.memberclient;

import org.jspecify.annotations.NullMarked;
