/// Records what each client does and why its connections close, for `ensemble top` and `ensemble
/// why`. The I/O threads only count and sample; the package `diagnosis` aggregates. Start with
/// [ConnectionActivity].
@NullMarked
package dev.ensemble.server.client.activity;

import org.jspecify.annotations.NullMarked;
