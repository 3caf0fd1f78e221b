package dev.ensemble.server.store.history;

/// Thrown when a query cannot be answered from this member's history.
public final class HistoryUnavailableException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final boolean temporary;

    private HistoryUnavailableException(String message, boolean temporary) {
        super(message);
        this.temporary = temporary;
    }

    /// Returns the exception for a time that history does not reach.
    public static HistoryUnavailableException gone(String message) {
        return new HistoryUnavailableException(message, false);
    }

    public static HistoryUnavailableException temporary(String message) {
        return new HistoryUnavailableException(message, true);
    }

    public boolean isTemporary() {
        return temporary;
    }
}
