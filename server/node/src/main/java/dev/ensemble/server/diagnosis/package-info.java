/// Answers the questions of on-call engineers: who causes the load, why a session expired, who
/// holds a lock, what uses the space (`docs/diagnosis.md`). Start with [Diagnosis], which connects
/// the subpackages to a member.
@NullMarked
package dev.ensemble.server.diagnosis;

import org.jspecify.annotations.NullMarked;
