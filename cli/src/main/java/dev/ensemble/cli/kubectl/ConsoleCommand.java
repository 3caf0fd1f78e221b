package dev.ensemble.cli.kubectl;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.server.text.Text;
import dev.ensemble.server.tool.common.CommandFailure;

import io.fabric8.kubernetes.client.KubernetesClient;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Option;

import java.io.IOException;
import java.io.PrintWriter;
import java.time.InstantSource;

/// `kubectl ensemble console`: its options, and a [ConsoleTunnel] until the user stops it.
final class ConsoleCommand {
    @Option(
            names = "--write",
            description =
                    "Also allows edits and undo. The Ensemble must have admin.tokenMayWrite:"
                            + " \"true\" in spec.config.")
    private boolean write;

    @Option(
            names = "--port",
            paramLabel = "PORT",
            description = "The port on 127.0.0.1. Default: any free port.")
    private int port;

    @Option(names = "--no-browser", description = "Only prints the link.")
    private boolean noBrowser;

    /// Runs until this process is stopped.
    int run(KubernetesClient client, Ensemble resource, PrintWriter out)
            throws IOException, InterruptedException {
        if (port < 0 || port > 65_535) {
            throw new CommandFailure("invalid --port '" + port + "': expected 1 to 65535");
        }
        if (hasSetting(resource, "admin.console", "false")) {
            throw new CommandFailure("the console is disabled by admin.console in spec.config");
        }
        String readOnlyReason = readOnlyReason(resource);
        if (write && readOnlyReason != null) {
            throw new CommandFailure(readOnlyReason);
        }
        var cluster = new MemberPods(client, resource, write, MemberPods.Use.LINK);
        try (var tunnel = new ConsoleTunnel(cluster, port, InstantSource.system(), out)) {
            String link = tunnel.open();
            out.println("The link works once. Press Ctrl-C to close the console.");
            out.flush();
            if (!noBrowser && Text.terminal() != null) {
                openBrowser(link);
            }
            tunnel.keepOpen();
            return 0;
        }
    }

    /// Returns why members issue no write permits, and how to change that; null if they do.
    static @Nullable String readOnlyReason(Ensemble resource) {
        if (hasSetting(resource, "admin.tokenMayWrite", "true")) {
            return null;
        }
        return """
        %1$s does not allow writes through the admin port. To allow them, without a restart:
          kubectl -n %2$s patch ensemble %1$s --type merge -p '{"spec":{"config":{"admin.tokenMayWrite":"true"}}}'\
        """
                .formatted(resource.getMetadata().getName(), resource.getMetadata().getNamespace());
    }

    private static boolean hasSetting(Ensemble resource, String key, String value) {
        return resource.getSpec().settings().entrySet().stream()
                .anyMatch(setting ->
                        setting.getKey().endsWith(key)
                                && setting.getValue().strip().equalsIgnoreCase(value));
    }

    private static void openBrowser(String link) {
        String opener = System.getProperty("os.name", "").startsWith("Mac") ? "open" : "xdg-open";
        try {
            new ProcessBuilder(opener, link)
                    .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                    .redirectError(ProcessBuilder.Redirect.DISCARD)
                    .start();
        } catch (IOException _) {
            // This machine has no desktop, and the link has been printed.
        }
    }
}
