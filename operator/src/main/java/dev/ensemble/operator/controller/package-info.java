/// The controllers, one package for each kind of resource. Each reconciliation observes, lets
/// `plan` decide, executes that step and reports it in the status.
@NullMarked
package dev.ensemble.operator.controller;

import org.jspecify.annotations.NullMarked;
