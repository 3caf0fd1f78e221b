/// What the simulations of an ensemble and of a mirror share: the event queue ([Schedule]), random
/// numbers from a seed, the trace, and the exception for a violated invariant. Imports no other
/// package of this project.
@NullMarked
package dev.ensemble.server.simulation.core;

import org.jspecify.annotations.NullMarked;
