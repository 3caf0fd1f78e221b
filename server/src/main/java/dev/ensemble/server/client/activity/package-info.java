/// Records what each client does and how its connections end, for `ensemble top` and `ensemble
/// why`. The I/O threads only count and sample; the package `diagnosis` adds up. Start with
/// [ConnectionActivity].
@NullMarked
package dev.ensemble.server.client.activity;

import org.jspecify.annotations.NullMarked;
