package dev.ensemble.server.testkit;

/// How long randomized tests run. The environment variable `ENSEMBLE_TEST_EFFORT` multiplies the
/// number of seeds, histories, frames and seconds of a normal build; its default is 1.
public final class TestEffort {
    private static final String VARIABLE = "ENSEMBLE_TEST_EFFORT";

    private TestEffort() {}

    /// Returns the given number times `ENSEMBLE_TEST_EFFORT`, at least 1.
    public static int times(int usual) {
        String effort = System.getenv().getOrDefault(VARIABLE, "1").strip();
        try {
            return Math.max(
                    1, (int) Math.min(Integer.MAX_VALUE, usual * Double.parseDouble(effort)));
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException(
                    VARIABLE + "=" + effort + " is no number, such as 0.5, 1 or 20", e);
        }
    }
}
