/// What commands need to call a member's admin port and print its replies. Start with
/// [AdminOptions].
@NullMarked
package dev.ensemble.server.tool.adminport;

import org.jspecify.annotations.NullMarked;
