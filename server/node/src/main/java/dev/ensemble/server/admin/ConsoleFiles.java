package dev.ensemble.server.admin;

import dev.ensemble.server.http.HttpServer;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.regex.Pattern;

/// Serves the web console: the resources in `console/`, and two libraries from their own jars. The
/// files hold no data of the ensemble, so they need no credentials.
final class ConsoleFiles {
    private static final String PREFIX = "/console/";

    /// The page may only load from and send to its own origin. Markup enters it only through
    /// lit-html templates.
    private static final Map<String, String> HEADERS =
            Map.of(
                    "Content-Security-Policy",
                    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self';"
                            + " connect-src 'self'; base-uri 'none'; form-action 'none';"
                            + " frame-ancestors 'none'; require-trusted-types-for 'script';"
                            + " trusted-types lit-html",
                    "Referrer-Policy",
                    "no-referrer",
                    "Cross-Origin-Resource-Policy",
                    "same-origin");

    /// A name has one dot, so it cannot leave the directory.
    private static final Pattern OWN_FILE = Pattern.compile("(views/)?[a-z-]+\\.(html|css|js|svg)");

    private ConsoleFiles() {}

    static boolean handles(String path) {
        return path.equals("/") || path.equals("/console") || path.startsWith(PREFIX);
    }

    /// Reads the file on another thread, so that a slow disk cannot delay probes.
    static CompletionStage<HttpServer.Response> answer(String path) {
        return CompletableFuture.supplyAsync(() -> {
            try {
                return path.startsWith(PREFIX)
                        ? file(path.equals(PREFIX) ? "index.html" : path.substring(PREFIX.length()))
                        // Relative, so that it also works behind a proxy with a path prefix.
                        : new HttpServer.Response(
                                302, "text/plain", "", Map.of("Location", "console/"), null);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
    }

    private static HttpServer.Response file(String name) throws IOException {
        String resource = resourceOf(name);
        try (InputStream in =
                resource == null ? null : ConsoleFiles.class.getResourceAsStream(resource)) {
            if (in == null) {
                return HttpServer.Response.text(404, "this path does not exist");
            }
            String type =
                    switch (name.substring(name.lastIndexOf('.') + 1)) {
                        case "js" -> "text/javascript";
                        case "svg" -> "image/svg+xml";
                        case String htmlOrCss -> "text/" + htmlOrCss;
                    };
            return new HttpServer.Response(
                    200,
                    type + "; charset=utf-8",
                    new String(in.readAllBytes(), StandardCharsets.UTF_8),
                    HEADERS,
                    null);
        }
    }

    private static @Nullable String resourceOf(String name) throws IOException {
        return switch (name) {
            case "lib/lit-html.js" -> library("org.mvnpm", "_static", "lit-html", "lit-html.js");
            case "lib/uplot.js" ->
                    library("org.webjars.npm", "webjars", "uplot", "dist/uPlot.esm.js");
            case "lib/uplot.css" ->
                    library("org.webjars.npm", "webjars", "uplot", "dist/uPlot.min.css");
            default -> OWN_FILE.matcher(name).matches() ? PREFIX + name : null;
        };
    }

    /// Returns the resource of a library's file. Its path contains the version that the POM names.
    private static String library(String group, String directory, String artifact, String file)
            throws IOException {
        var pom = new Properties();
        try (InputStream in =
                ConsoleFiles.class.getResourceAsStream(
                        "/META-INF/maven/%s/%s/pom.properties".formatted(group, artifact))) {
            if (in == null) {
                throw new IOException("the jar of " + artifact + " is not on the class path");
            }
            pom.load(in);
        }
        return "/META-INF/resources/%s/%s/%s/%s"
                .formatted(directory, artifact, pom.getProperty("version"), file);
    }
}
