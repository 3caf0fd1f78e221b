package dev.ensemble.server.config;

import java.util.List;

/// The valid values of a configuration key.
sealed interface ValidValues {
    /// Describes the valid values, as text that follows "it must be"; empty if any text is accepted
    /// or only the code that reads the key can validate it.
    String description();

    /// An integer.
    ///
    /// @param most [Integer#MAX_VALUE] if there is no limit
    /// @param unit empty if there is none
    record IntRange(int least, int most, String unit) implements ValidValues {
        @Override
        public String description() {
            return most == Integer.MAX_VALUE
                    ? "an integer of at least " + least
                    : "an integer from " + least + " to " + most;
        }
    }

    /// A floating-point number. NaN and infinities are always invalid.
    ///
    /// @param isFraction whether only numbers from 0 to 1 are valid
    record Decimal(boolean isFraction) implements ValidValues {
        @Override
        public String description() {
            return isFraction ? "a number from 0 to 1" : "a number";
        }

        boolean accepts(double number) {
            return Double.isFinite(number) && (!isFraction || (number >= 0 && number <= 1));
        }
    }

    /// One of several lowercase words. Matching is case-insensitive.
    record OneOf(List<String> words) implements ValidValues {
        @Override
        public String description() {
            return String.join(" or ", words);
        }
    }

    /// Any text, or text that is validated by the code that reads the key.
    record Text(String description) implements ValidValues {}
}
