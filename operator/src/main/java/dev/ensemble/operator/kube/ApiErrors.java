package dev.ensemble.operator.kube;

import dev.ensemble.operator.plan.ConditionReason;
import dev.ensemble.operator.plan.Facts.Diagnosis;

import io.fabric8.kubernetes.client.KubernetesClientException;
import io.javaoperatorsdk.operator.OperatorException;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.net.HttpURLConnection;
import java.util.Objects;
import java.util.function.Supplier;

/// Interprets errors of the API server.
public final class ApiErrors {
    private static final int TOO_MANY_REQUESTS = 429;

    private ApiErrors() {}

    /// Returns whether a failure usually disappears by the next attempt: the API server is busy,
    /// starting or unreachable. Such a failure implies nothing about the ensemble.
    public static boolean isTransient(Throwable failure) {
        return unwrap(failure) instanceof KubernetesClientException api
                && (api.getCode() == TOO_MANY_REQUESTS
                        || api.getCode() >= HttpURLConnection.HTTP_INTERNAL_ERROR
                        || api.getCause() instanceof IOException);
    }

    public static boolean isForbidden(KubernetesClientException failure) {
        return failure.getCode() == HttpURLConnection.HTTP_FORBIDDEN;
    }

    /// Reads something that the operator can do without; returns null if that is forbidden.
    public static <T> @Nullable T unlessForbidden(Supplier<@Nullable T> read) {
        try {
            return read.get();
        } catch (KubernetesClientException e) {
            if (isForbidden(e)) {
                return null;
            }
            throw e;
        }
    }

    /// Returns the reason and message of a failure, for a condition.
    public static Diagnosis diagnose(Throwable failure) {
        Throwable cause = unwrap(failure);
        if (cause instanceof KubernetesClientException api) {
            return new Diagnosis(
                    isForbidden(api) ? ConditionReason.PermissionDenied : ConditionReason.ApiError,
                    message(api));
        }
        return new Diagnosis(
                ConditionReason.ApiError,
                Objects.requireNonNullElse(cause.getMessage(), cause.toString()));
    }

    /// Returns the API server's own message if it sent one.
    static String message(KubernetesClientException failure) {
        return failure.getStatus() == null || failure.getStatus().getMessage() == null
                ? Objects.requireNonNullElse(failure.getMessage(), failure.toString())
                : failure.getStatus().getMessage();
    }

    /// Sends a request with a precondition. Returns false if the object was created, changed or
    /// deleted since it was read.
    static boolean unlessChanged(Runnable request) {
        try {
            request.run();
            return true;
        } catch (KubernetesClientException e) {
            if (e.getCode() == HttpURLConnection.HTTP_CONFLICT
                    || e.getCode() == HttpURLConnection.HTTP_NOT_FOUND) {
                return false;
            }
            throw e;
        }
    }

    /// The Operator SDK wraps the exceptions of a reconciler.
    private static Throwable unwrap(Throwable failure) {
        return failure instanceof OperatorException && failure.getCause() != null
                ? unwrap(failure.getCause())
                : failure;
    }
}
