/// The kubectl plugin, and how commands reach a Kubernetes cluster. Start with [KubectlPlugin].
@NullMarked
package dev.ensemble.cli.kubectl;

import org.jspecify.annotations.NullMarked;
