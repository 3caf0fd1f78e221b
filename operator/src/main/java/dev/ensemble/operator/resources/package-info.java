/// Builds `zoo.cfg` and the Kubernetes objects of an ensemble from its spec, with one small pure
/// class for each kind of object. Start with [EnsembleObjects], then [StatefulSets].
@NullMarked
package dev.ensemble.operator.resources;

import org.jspecify.annotations.NullMarked;
