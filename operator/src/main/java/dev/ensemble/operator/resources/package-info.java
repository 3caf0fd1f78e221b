/// Builds the desired objects from the spec: `zoo.cfg` and the Kubernetes objects, with one small
/// pure class for each kind of object. May import `api`.
///
/// Start reading at [EnsembleObjects], then [StatefulSets].
@NullMarked
package dev.ensemble.operator.resources;

import org.jspecify.annotations.NullMarked;
