/// Who causes the load, for `ensemble top`. [LoadRecorder] keeps this member's last 15 minutes, and
/// [TopRoute] adds up those of all members.
@NullMarked
package dev.ensemble.server.diagnosis.load;

import org.jspecify.annotations.NullMarked;
