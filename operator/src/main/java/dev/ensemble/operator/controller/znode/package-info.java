/// The controller of `EnsembleZnode`. Start with [ZnodeReconciler].
@NullMarked
package dev.ensemble.operator.controller.znode;

import org.jspecify.annotations.NullMarked;
