/// The commands of `ensemble cli`, with the syntax and output of ZooKeeper's `zkCli.sh`. Start with
/// [Shell], which runs a line, and [CliCommands], which lists all commands. Commands for quotas,
/// membership and whole subtrees have classes of their own. Imports `model`, `tool.client` and the
/// release.
@NullMarked
package dev.ensemble.server.shell;

import org.jspecify.annotations.NullMarked;
