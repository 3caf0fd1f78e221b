/// What a member reports about itself: status, health and metrics. Start with [StatusSource], which
/// all reports read.
@NullMarked
package dev.ensemble.server.status;

import org.jspecify.annotations.NullMarked;
