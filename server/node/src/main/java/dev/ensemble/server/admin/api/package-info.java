/// The contract of the admin port, shared by the server and the commands: its routes and their JSON
/// replies. Start with [Route].
@NullMarked
package dev.ensemble.server.admin.api;

import org.jspecify.annotations.NullMarked;
