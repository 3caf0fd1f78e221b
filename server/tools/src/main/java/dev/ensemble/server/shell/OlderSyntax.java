package dev.ensemble.server.shell;

import java.util.ArrayList;
import java.util.List;

/// The commands of ZooKeeper 3.4's `zkCli.sh`, which most tutorials still show.
final class OlderSyntax {
    private OlderSyntax() {}

    /// Returns the current form of a command, or the command itself if it has no older form.
    static List<String> translate(List<String> words) {
        String name = words.getFirst();
        List<String> rest = words.subList(1, words.size());
        if (name.equals("rmr")) {
            return join(List.of("deleteall"), rest);
        }
        if (name.equals("ls2")) {
            return join(
                    List.of("ls", "-s"), rest.size() == 2 ? List.of("-w", rest.getFirst()) : rest);
        }
        // The older forms have no options, and one more argument at the end.
        if (rest.isEmpty() || rest.stream().anyMatch(word -> word.matches("-\\D.*"))) {
            return words;
        }
        List<String> arguments = rest.subList(0, rest.size() - 1);
        boolean isVersion = rest.getLast().matches("-?\\d+");
        return switch (name) {
            case "get", "ls", "stat" ->
                    rest.size() == 2 && !rest.getLast().startsWith("/")
                            ? join(List.of(name, "-w"), arguments)
                            : words;
            case "delete", "set", "setAcl" ->
                    isVersion && arguments.size() == (name.equals("delete") ? 1 : 2)
                            ? join(List.of(name, "-v", rest.getLast()), arguments)
                            : words;
            default -> words;
        };
    }

    private static List<String> join(List<String> first, List<String> second) {
        var all = new ArrayList<>(first);
        all.addAll(second);
        return all;
    }
}
