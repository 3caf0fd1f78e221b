/// The routes of the admin port and their authorization. Start with [AdminServer].
@NullMarked
package dev.ensemble.server.admin;

import org.jspecify.annotations.NullMarked;
