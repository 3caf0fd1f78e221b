/// Reads and writes Kubernetes objects for the controllers. Start with [Cluster].
@NullMarked
package dev.ensemble.operator.kube;

import org.jspecify.annotations.NullMarked;
