/// Answers the questions of on-call engineers: who causes the load ([TopRoute]), why a session
/// expired ([SessionExplainer]), who holds a lock ([LocksRoute]), and what uses the space
/// ([TreeRoute]). See `docs/diagnosis.md`. Start with [Diagnosis], which connects them to a member.
@NullMarked
package dev.ensemble.server.diagnosis;

import org.jspecify.annotations.NullMarked;
