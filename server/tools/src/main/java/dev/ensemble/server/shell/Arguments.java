package dev.ensemble.server.shell;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// The parsed arguments of a command. Options may appear anywhere after its name.
///
/// @param options values by letter; empty for options without a value
/// @param words all other words, in order
record Arguments(Map<Character, String> options, List<String> words) {
    private static final Pattern WORD = Pattern.compile("\"([^\"]*)\"|'([^']*)'|(\\S+)");

    /// Returns the words of a line; words in single or double quotes may contain spaces or be
    /// empty.
    static List<String> split(String line) {
        var words = new ArrayList<String>();
        Matcher word = WORD.matcher(line);
        while (word.find()) {
            for (int group = 1; group <= 3; group++) {
                if (word.group(group) != null) {
                    words.add(word.group(group));
                }
            }
        }
        return words;
    }

    /// @param flags letters of the options without a value, which may share one hyphen
    /// @param valued letters of the options with a value
    static Arguments parse(List<String> given, String flags, String valued) throws UsageException {
        var options = new HashMap<Character, String>();
        var words = new ArrayList<String>();
        for (int i = 0; i < given.size(); i++) {
            if (given.get(i).equals("--")) { // All further words are arguments.
                words.addAll(given.subList(i + 1, given.size()));
                break;
            }
            String word = shortened(given.get(i), valued);
            if (word.length() < 2 || word.charAt(0) != '-' || Character.isDigit(word.charAt(1))) {
                words.add(word);
            } else if (valued.indexOf(word.charAt(1)) >= 0) {
                String value = word.substring(2);
                if (value.isEmpty()) {
                    i++;
                    if (i == given.size()) {
                        throw new UsageException("Missing argument for option: " + word.charAt(1));
                    }
                    value = given.get(i);
                }
                options.put(word.charAt(1), value);
            } else {
                for (int at = 1; at < word.length(); at++) {
                    char letter = word.charAt(at);
                    if (flags.indexOf(letter) < 0) {
                        throw new UsageException("Unrecognized option: " + word);
                    }
                    options.put(letter, "");
                }
            }
        }
        return new Arguments(Map.copyOf(options), List.copyOf(words));
    }

    /// Returns the short form of a long option (`-file` becomes `-f`), if this command has that
    /// option and it takes a value.
    private static String shortened(String word, String valued) {
        return switch (word) {
            case "-file", "-members", "-add", "-remove" ->
                    valued.indexOf(word.charAt(1)) < 0 ? word : word.substring(0, 2);
            default -> word;
        };
    }

    boolean has(char option) {
        return options.containsKey(option);
    }

    String word(int index) {
        return words.get(index);
    }

    @Nullable String wordOrNull(int index) {
        return index < words.size() ? words.get(index) : null;
    }

    /// Returns the value of `-v`; -1, which means any version, without that option.
    int version() throws UsageException {
        String version = options.getOrDefault('v', "-1");
        try {
            return Integer.parseInt(version);
        } catch (NumberFormatException _) {
            throw new UsageException("-v " + version + ": the version must be an integer");
        }
    }
}
