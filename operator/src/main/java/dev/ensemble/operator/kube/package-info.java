/// Reads and writes Kubernetes objects for the controllers. Start with [ClusterReader] and
/// [ClusterWriter].
@NullMarked
package dev.ensemble.operator.kube;

import org.jspecify.annotations.NullMarked;
