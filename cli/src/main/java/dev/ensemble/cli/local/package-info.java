/// The commands `up`, `down`, `status` and `check`, which run an ensemble for development: as local
/// processes, or on a local Kubernetes cluster. Start with [UpCommand].
@NullMarked
package dev.ensemble.cli.local;

import org.jspecify.annotations.NullMarked;
