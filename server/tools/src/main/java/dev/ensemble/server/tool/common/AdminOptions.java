package dev.ensemble.server.tool.common;

import dev.ensemble.server.admin.AdminToken;
import dev.ensemble.server.config.InvalidConfig;
import dev.ensemble.server.files.FileProblem;
import dev.ensemble.server.http.Json;
import dev.ensemble.server.process.ExitCode;
import dev.ensemble.server.text.Text;
import dev.ensemble.server.tls.TlsFailure;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine;
import picocli.CommandLine.Option;

import java.io.Console;
import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// The options of every command that queries an admin port: which member, which credentials, and
/// the output format. A picocli mixin.
public final class AdminOptions {
    /// The work of a command.
    public interface Action {
        void run(AdminClient client) throws InvalidConfig, TlsFailure, IOException;
    }

    enum Format {
        TABLE,
        JSON
    }

    /// The options that [#connectTo] replaces.
    public static final List<String> CONNECTION_OPTIONS =
            List.of("--config", "--dir", "--admin", "--token-file", "--user", "--ca-file");

    private static final String PASSWORD_VARIABLE = "ENSEMBLE_PASSWORD";

    @Option(
            names = "--config",
            paramLabel = "FILE",
            description =
                    "The zoo.cfg of a member on this host; it must set admin.tokenFile. Without"
                        + " --config, --admin and --dir: the ensemble that `ensemble up` runs in"
                        + " this directory, or else /etc/ensemble/zoo.cfg, or the member in this"
                        + " container.")
    private @Nullable Path config;

    @Option(
            names = "--dir",
            paramLabel = "DIR",
            description = "The directory of an ensemble that `ensemble up` runs.")
    private @Nullable Path directory;

    @Option(
            names = "--admin",
            paramLabel = "URL",
            description =
                    "The admin port of any member, such as https://zk1:8080. Needs --token-file or"
                            + " --user.")
    private @Nullable String url;

    @Option(
            names = "--token-file",
            paramLabel = "FILE",
            description = "With --admin: a file that contains the admin token of that member.")
    private @Nullable Path tokenFile;

    @Option(
            names = "--user",
            paramLabel = "NAME",
            description =
                    "With --admin: a digest user. The password is read from the variable "
                            + PASSWORD_VARIABLE
                            + " or from the terminal, and sent only over HTTPS or loopback.")
    private @Nullable String user;

    @Option(
            names = "--ca-file",
            paramLabel = "FILE",
            description = "With --admin https://...: the CA certificates to trust, as PEM.")
    private @Nullable Path caFile;

    @Option(
            names = {"-o", "--output"},
            paramLabel = "table|json",
            converter = FormatConverter.class,
            description = "The output format; table by default.")
    private Format format = Format.TABLE;

    private @Nullable AdminClient given;

    /// Accepts the name of a format in any case.
    static final class FormatConverter implements CommandLine.ITypeConverter<Format> {
        @Override
        public Format convert(String value) {
            return switch (value.toLowerCase(Locale.ROOT)) {
                case "table", "text" -> Format.TABLE;
                case "json" -> Format.JSON;
                default ->
                        throw new CommandLine.TypeConversionException(
                                "expected table or json, but got '" + value + "'");
            };
        }
    }

    /// Makes the command use this admin port, in place of the options that select one.
    ///
    /// @param token called before each request
    public void connectTo(URI root, Supplier<String> token) {
        given = AdminClient.ofUrl(root, null, () -> "Bearer " + token.get());
    }

    public boolean isJson() {
        return format == Format.JSON;
    }

    /// Runs a command and reports its failure. An [IllegalArgumentException] counts as invalid
    /// usage, as does a request that the member rejects as invalid.
    ///
    /// @return the exit code
    public int run(Action action) {
        try {
            action.run(client());
            return ExitCode.NORMAL.number();
        } catch (InvalidConfig | IllegalArgumentException e) {
            return CommandFailure.print(ExitCode.INVALID_INVOCATION, e.getMessage());
        } catch (IOException | TlsFailure e) {
            return CommandFailure.print(ExitCode.UNEXPECTED_ERROR, FileProblem.describe(e));
        }
    }

    /// Sends a GET request, and prints the reply as JSON or as the lines that `format` makes of it.
    ///
    /// @return the exit code
    public <T> int print(String target, Class<T> type, Function<T, List<String>> format) {
        return run(client -> lines(client.get(target), type, format).forEach(System.out::println));
    }

    /// Returns a reply in the chosen format, safe to print.
    public <T> List<String> lines(String reply, Class<T> type, Function<T, List<String>> format)
            throws IOException {
        return isJson()
                ? List.of(Text.json(reply))
                : format.apply(Json.parse(type, reply)).stream().map(Text::visible).toList();
    }

    private AdminClient client() throws InvalidConfig, TlsFailure, IOException {
        if (given != null) {
            return given;
        }
        if (Stream.of(config, directory, url).filter(Objects::nonNull).count() > 1) {
            throw new InvalidConfig("use only one of --config, --dir and --admin");
        }
        if (url != null) {
            return remoteClient(parseUrl(url));
        }
        if (tokenFile != null || user != null || caFile != null) {
            throw new InvalidConfig("--token-file, --user and --ca-file need --admin URL");
        }
        return AdminClient.ofLocalMembers(
                config == null ? LocalMembers.configFiles(directory) : List.of(config));
    }

    private static URI parseUrl(String text) throws InvalidConfig {
        try {
            URI parsed = URI.create(text.contains("://") ? text : "http://" + text);
            if (parsed.getHost() != null && List.of("http", "https").contains(parsed.getScheme())) {
                return parsed;
            }
        } catch (IllegalArgumentException _) {
            // Reported below.
        }
        throw new InvalidConfig(
                "invalid --admin '" + text + "': expected a URL such as https://zk1:8080");
    }

    private AdminClient remoteClient(URI root) throws InvalidConfig, TlsFailure, IOException {
        boolean isHttps = root.getScheme().equals("https");
        if (tokenFile != null && user == null) {
            return remoteClient(root, "Bearer " + AdminToken.read(tokenFile));
        }
        if (tokenFile != null || user == null) {
            throw new InvalidConfig("--admin needs either --token-file FILE or --user NAME");
        }
        if (!isHttps && !InetAddress.getByName(root.getHost()).isLoopbackAddress()) {
            throw new InvalidConfig(
                    "a password is not sent in plaintext to " + root.getHost() + ": use https://");
        }
        return remoteClient(root, "digest " + user + ":" + password(user));
    }

    private AdminClient remoteClient(URI root, String authorization)
            throws InvalidConfig, TlsFailure {
        if (authorization.chars().anyMatch(Character::isISOControl)) {
            throw new InvalidConfig("invalid credentials: they contain a control character");
        }
        return AdminClient.ofUrl(
                root,
                root.getScheme().equals("https") ? AdminClient.dialer(caFile) : null,
                () -> authorization);
    }

    private static String password(String user) throws InvalidConfig {
        String password = System.getenv(PASSWORD_VARIABLE);
        Console terminal = Text.terminal();
        if (password == null && terminal != null) {
            char[] typed = terminal.readPassword("Password of %s: ", user);
            password = typed == null ? null : new String(typed);
        }
        if (password == null) {
            throw new InvalidConfig(
                    "--user needs the password in the variable " + PASSWORD_VARIABLE);
        }
        return password;
    }
}
