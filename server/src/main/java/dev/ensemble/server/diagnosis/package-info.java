/// Answers the questions of people on call: who causes the load, why a session has expired, who
/// holds a lock, what takes the space (`docs/diagnosis.md`). Start with [Diagnosis], which connects
/// the subpackages to a member.
@NullMarked
package dev.ensemble.server.diagnosis;

import org.jspecify.annotations.NullMarked;
