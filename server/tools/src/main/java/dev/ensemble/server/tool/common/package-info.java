/// What commands of all kinds share: options, calls to a member's admin port ([AdminOptions]), and
/// how a failure is reported.
@NullMarked
package dev.ensemble.server.tool.common;

import org.jspecify.annotations.NullMarked;
