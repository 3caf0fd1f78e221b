/// `ensemble cli`, with the syntax and output of ZooKeeper's `zkCli.sh`. Start with [Shell], which
/// runs a line, and [CliCommands], which lists all commands.
@NullMarked
package dev.ensemble.server.shell;

import org.jspecify.annotations.NullMarked;
