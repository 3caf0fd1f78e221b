package dev.ensemble.operator;

/// Scales randomized tests: the variable `ENSEMBLE_TEST_EFFORT` multiplies their number of seeds,
/// histories, frames and seconds. The default is 1, which suits a normal build.
public final class TestEffort {
    private static final String VARIABLE = "ENSEMBLE_TEST_EFFORT";

    private TestEffort() {}

    /// Returns the usual number multiplied by the effort; at least 1.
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
