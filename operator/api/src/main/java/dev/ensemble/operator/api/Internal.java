package dev.ensemble.operator.api;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/// Marks a class that is public only because the operator uses it. Do not use it in new programs.
///
/// Its released members remain, so that existing programs keep working. New internals belong in the
/// operator's own packages.
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface Internal {}
