/// What commands of all kinds share: JVM options that count as configuration keys, shared options,
/// and how a failure is reported.
@NullMarked
package dev.ensemble.server.tool.common;

import org.jspecify.annotations.NullMarked;
