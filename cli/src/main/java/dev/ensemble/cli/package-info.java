/// The command `ensemble`, which joins the commands of `local`, `kubectl`, the server and the
/// operator. Start with [Main].
///
/// `LayoutTest` lists the operator and server packages that this module must not import.
@NullMarked
package dev.ensemble.cli;

import org.jspecify.annotations.NullMarked;
