package dev.ensemble.server.differential;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;

/// Runs any number of generated programs: `Differential <flavor> <first seed> <number>`.
final class Differential {
    private Differential() {}

    public static void main(String[] args) throws Exception {
        ServerOptions flavour = ServerOptions.valueOf(args[0].toUpperCase(Locale.ROOT));
        long first = Long.parseLong(args[1]);
        long count = Long.parseLong(args[2]);
        Path directory = Files.createTempDirectory("differential");
        int different = 0;
        long began = System.nanoTime();
        try (var comparison = new ServerComparison(directory, flavour)) {
            for (long seed = first; seed < first + count && different < 10; seed++) {
                ServerComparison.Difference difference = comparison.compare(seed);
                if (difference != null) {
                    different++;
                    System.out.println(difference);
                }
            }
        }
        System.out.printf(
                "%d different, in %d s; data in %s%n",
                different, (System.nanoTime() - began) / 1_000_000_000, directory);
        System.exit(different == 0 ? 0 : 1);
    }
}
