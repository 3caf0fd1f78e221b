/// Tests of whole ensembles, mostly of real processes. Start with [MemberProcesses].
@NullMarked
package dev.ensemble.server.it;

import org.jspecify.annotations.NullMarked;
