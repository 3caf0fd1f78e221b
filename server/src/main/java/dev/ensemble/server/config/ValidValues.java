package dev.ensemble.server.config;

import java.util.List;

/// The valid values of a configuration key.
sealed interface ValidValues {
    /// Returns the valid values in words, as they follow "it must be"; empty if any text is
    /// accepted or only its reader can check it.
    String description();

    /// A whole number.
    ///
    /// @param most [Integer#MAX_VALUE] if there is no limit
    /// @param unit of the number, empty if it has none
    record Whole(int least, int most, String unit) implements ValidValues {
        @Override
        public String description() {
            return most == Integer.MAX_VALUE
                    ? "an integer of at least " + least
                    : "an integer from " + least + " to " + most;
        }
    }

    /// A number, which may have a fraction. NaN and the infinite ones are never valid.
    ///
    /// @param isShare whether only numbers from 0 to 1 are valid
    record Decimal(boolean isShare) implements ValidValues {
        @Override
        public String description() {
            return isShare ? "a number from 0 to 1" : "a number";
        }

        boolean accepts(double number) {
            return Double.isFinite(number) && (!isShare || (number >= 0 && number <= 1));
        }
    }

    /// One of several words, in lower case. Files may have them in any case.
    record OneOf(List<String> words) implements ValidValues {
        @Override
        public String description() {
            return String.join(" or ", words);
        }
    }

    /// Any text, or one that the code that reads the key checks.
    record Text(String description) implements ValidValues {}
}
