/// Lists sessions and explains why one was closed or expired. [LocalSessionRecords] replies for
/// this member, [SessionFacts] joins the replies of all members, and [SessionExplainer] draws the
/// conclusion.
@NullMarked
package dev.ensemble.server.diagnosis.sessions;

import org.jspecify.annotations.NullMarked;
