package dev.ensemble.server.member;

import java.util.function.Supplier;

/// Confines an internal error to the request that caused it (safety rule 4). Without this guard
/// such a request would crash the leader, be resubmitted to the next leader, and crash that one
/// too.
///
/// Each request is handled in two steps:
///
/// 1. [#decide] only reads and creates new values. An error there has no side effects, and the
///    request is rejected.
/// 2. [#record] changes log, outlook and learners together. An error there could leave members with
///    different histories, so the process exits.
///
/// A [StackOverflowError] is treated like an exception, since it comes from deep nesting in the
/// request. Any other [VirtualMachineError] terminates the process. That includes running out of
/// memory: the size of a request is limited before its memory is allocated (safety rule 17).
///
/// Owned by the peer thread, a part of [Member].
final class RequestGuard {
    /// An error during [#record], which terminates the process.
    static final class PartialRecordException extends IllegalStateException {
        private static final long serialVersionUID = 1;

        PartialRecordException(Throwable cause) {
            super(
                    "an error interrupted the recording of a decision; log and outlook may differ",
                    cause);
        }
    }

    private final MemberState state;

    RequestGuard(MemberState state) {
        this.state = state;
    }

    /// Runs the first step, and rejects the request if that fails.
    ///
    /// @param request the request, or a name for its kind. Only the kind is logged
    /// @param rejection must not read the request, which may cause the same error again
    void decide(Object request, Runnable decision, Runnable rejection) {
        try {
            decision.run();
        } catch (RuntimeException | Error failure) {
            confine(request, failure);
            try {
                rejection.run();
            } catch (RuntimeException | Error another) {
                confine(request, another); // the client gets no answer and times out
            }
        }
    }

    /// Runs the second step. An error in it is rethrown as [PartialRecordException].
    <T> T record(Supplier<T> step) {
        try {
            return step.get();
        } catch (RuntimeException | Error failure) {
            throw new PartialRecordException(failure);
        }
    }

    private void confine(Object request, Throwable failure) {
        boolean isBroken =
                failure instanceof VirtualMachineError && !(failure instanceof StackOverflowError);
        if (isBroken) {
            throw (VirtualMachineError) failure;
        }
        if (failure instanceof PartialRecordException halfRecorded) {
            throw halfRecorded;
        }
        state.out.accept(new Output.RequestError(kind(request), failure));
    }

    private static String kind(Object request) {
        return request instanceof String kind ? kind : request.getClass().getSimpleName();
    }
}
