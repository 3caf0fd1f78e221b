/// Lists sessions and explains why one has ended. [LocalSessionRecords] answers for this member,
/// [SessionFacts] joins the answers of all, and [SessionExplainer] draws the conclusion.
@NullMarked
package dev.ensemble.server.diagnosis.sessions;

import org.jspecify.annotations.NullMarked;
