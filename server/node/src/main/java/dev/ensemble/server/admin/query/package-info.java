/// The routes behind the console and the diagnosis commands: who calls them, and the thread that
/// runs them. Other packages register their routes here. Start with [QueryRoutes]. [MemberQueries]
/// lets a route ask other members, over the links.
@NullMarked
package dev.ensemble.server.admin.query;

import org.jspecify.annotations.NullMarked;
