/// The replies of the diagnosis routes, which the server writes and the commands read as JSON. The
/// names of the components are public API (`docs/diagnosis.md`). Session ids and zxids are
/// hexadecimal strings, because JavaScript's numbers cannot hold them.
@NullMarked
package dev.ensemble.server.diagnosis.api;

import org.jspecify.annotations.NullMarked;
