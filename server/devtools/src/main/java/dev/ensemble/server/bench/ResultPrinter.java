package dev.ensemble.server.bench;

import com.fasterxml.jackson.jr.ob.JSON;

import picocli.CommandLine.Option;

import java.io.IOException;
import java.util.Map;

/// Prints the results of a measuring command, as text or as JSON.
final class ResultPrinter {
    @Option(names = "--json", description = "Print one line of JSON instead of text.")
    private boolean json;

    void print(Map<?, ?> figures) throws IOException {
        if (json) {
            System.out.println(JSON.std.asString(figures));
        } else {
            print("", figures);
        }
    }

    private static void print(String prefix, Map<?, ?> figures) {
        figures.forEach((name, value) -> {
            if (value instanceof Map<?, ?> group) {
                print(prefix + name + ".", group);
            } else {
                System.out.println(prefix + name + " " + value);
            }
        });
    }
}
