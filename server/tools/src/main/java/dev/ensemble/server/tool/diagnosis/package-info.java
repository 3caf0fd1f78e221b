/// The commands `top`, `why`, `locks` and `du`. Each shows one route of the admin port and adds no
/// analysis of its own.
@NullMarked
package dev.ensemble.server.tool.diagnosis;

import org.jspecify.annotations.NullMarked;
