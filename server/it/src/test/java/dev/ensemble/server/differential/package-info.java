/// Runs the same generated requests against ZooKeeper and Ensemble: clients must see the same.
///
/// [ProgramGenerator] makes a program from a seed. [ProgramRun] runs it against one server and
/// records a [Trace]. [ServerComparison] does both and compares; start there. [AllowedDifferences]
/// lists what differs on purpose.
package dev.ensemble.server.differential;
