/// The client for the HTTP interface of running members. A member that does not answer is unknown,
/// and unknown never counts as "no". May import `api`.
///
/// Start reading at [EnsembleClient].
@NullMarked
package dev.ensemble.operator.memberclient;

import org.jspecify.annotations.NullMarked;
