/// Lets a route of the admin port ask other members, over the links. Start with [MemberQueries].
@NullMarked
package dev.ensemble.server.admin.members;

import org.jspecify.annotations.NullMarked;
