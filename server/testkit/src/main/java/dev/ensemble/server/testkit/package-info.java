/// What the tests of all server modules and the benchmarks share. It uses no code of the server.
/// Parts that need JUnit are among this module's test sources, which are not shipped.
@NullMarked
package dev.ensemble.server.testkit;

import org.jspecify.annotations.NullMarked;
