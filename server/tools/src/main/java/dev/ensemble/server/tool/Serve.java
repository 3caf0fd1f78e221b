package dev.ensemble.server.tool;

import dev.ensemble.server.config.Config;
import dev.ensemble.server.config.InvalidConfig;
import dev.ensemble.server.config.KeyReference;
import dev.ensemble.server.node.ServerNode;
import dev.ensemble.server.process.ExitCode;
import dev.ensemble.server.process.IdleMemory;
import dev.ensemble.server.process.StartFailure;
import dev.ensemble.server.store.QuorumLossRecovery;
import dev.ensemble.server.tool.common.JvmOptions;
import dev.ensemble.server.transport.BackgroundLog;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.nio.file.Path;
import java.security.Security;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/// `ensemble serve`: runs a member of an ensemble or a standalone server until the process is told
/// to stop.
@Command(
        name = "serve",
        description = "Runs a server with the configuration in FILE (zoo.cfg syntax).",
        mixinStandardHelpOptions = true,
        exitCodeListHeading = "%nExit codes:%n",
        exitCodeList = {
            "0:the server was stopped (SIGTERM)",
            "1:an unexpected error; see the log",
            "2:the configuration or the command line is invalid; see" + " standard error",
            "3:the data directory cannot be used",
            "4:the admin port cannot be opened",
            "14:the peer port or the client port cannot be opened"
        },
        footer = {
            "",
            "See --keys or docs/configuration.md for the keys of FILE. Known keys"
                    + " without support cause a warning in the log."
        })
final class Serve implements Callable<Integer> {
    private static final Logger LOG = LoggerFactory.getLogger(Serve.class);

    @Parameters(
            arity = "0..1",
            paramLabel = "FILE",
            description =
                    "The configuration file. Without it, the ZOO_* variables of ZooKeeper's"
                            + " container images apply: see docs/containers.md.")
    @Nullable Path file;

    @ArgGroup private @Nullable Identity identity;

    @Option(
            names = "--recovery",
            paramLabel = "ID,MYID,ZXID",
            description =
                    "Quorum-loss recovery: continue without a quorum, with the"
                            + " data of member MYID alone, whose log ends at ZXID or later."
                            + " Start every member with this option and keep it; each"
                            + " member applies it once. See docs/recovery.md.")
    @Nullable String recovery;

    @Option(
            names = "--keys",
            paramLabel = "WORD",
            arity = "0..1",
            fallbackValue = "",
            help = true, // So FILE may be missing.
            description =
                    "Print the keys of FILE with their defaults, allowed values"
                            + " and meanings, and exit. With WORD, print only the keys that"
                            + " mention it.")
    private @Nullable String keys;

    /// The id of this member, if the file `myid` in the data directory does not contain it.
    static final class Identity {
        @Option(
                names = "--myid",
                paramLabel = "N",
                description = "Id of this member, from 1 to 254.")
        private @Nullable Integer myid;

        @ArgGroup(exclusive = false)
        private @Nullable Pod pod;

        /// @throws IllegalArgumentException if this combination of options is invalid
        private static Identity of(Map<String, String> values) {
            var identity = new Identity();
            if (values.keySet().equals(Set.of("--myid"))) {
                identity.myid = Integer.valueOf(values.get("--myid"));
            } else if (values.keySet().equals(Set.of("--first-myid", "--pod-index"))) {
                identity.pod = new Pod();
                identity.pod.first = Integer.parseInt(values.get("--first-myid"));
                identity.pod.index = Integer.parseInt(values.get("--pod-index"));
            } else {
                throw new IllegalArgumentException();
            }
            return identity;
        }
    }

    /// The position of a pod in its StatefulSet.
    static final class Pod {
        @Option(
                names = "--first-myid",
                paramLabel = "F",
                required = true,
                description = "Id of the member in the pod with index 0.")
        private int first;

        @Option(
                names = "--pod-index",
                paramLabel = "I",
                required = true,
                description = "Index of this pod. The member's id is F + I.")
        private int index;
    }

    /// Parses the usual arguments of `serve` without picocli: `serve FILE`, then options with
    /// values. Picocli uses reflection and is not in the JVM's class cache, so loading it would
    /// double the start time of a member.
    ///
    /// @return null for arguments that need picocli
    static @Nullable Serve parseWithoutLibrary(String[] args) {
        boolean paired = args.length >= 2 && args.length % 2 == 0 && args[0].equals("serve");
        if (!paired || Arrays.stream(args).anyMatch(each -> each.startsWith("@"))) {
            return null;
        }
        var values = new HashMap<String, String>();
        for (int i = 2; i < args.length; i += 2) {
            if (args[i + 1].startsWith("-") || values.put(args[i], args[i + 1]) != null) {
                return null;
            }
        }
        var serve = new Serve();
        serve.recovery = values.remove("--recovery");
        try {
            serve.file = Path.of(args[1]);
            if (!values.isEmpty()) {
                serve.identity = Identity.of(values);
            }
        } catch (IllegalArgumentException _) {
            return null;
        }
        return args[1].startsWith("-") ? null : serve;
    }

    @Override
    public Integer call() {
        if (keys != null) {
            return printKeys(keys);
        }
        cacheNamesBriefly();
        QuorumLossRecovery rescue;
        try {
            rescue =
                    recovery == null
                            ? null
                            : QuorumLossRecovery.parse(recovery).at(System.currentTimeMillis());
        } catch (IllegalArgumentException e) {
            System.err.println("--recovery: " + e.getMessage());
            return ExitCode.INVALID_INVOCATION.number();
        }
        try {
            if (file != null) {
                ContainerStart.warnAboutVariables(file);
                return run(Config.load(file, myid(), JvmOptions.ofZooKeeper()), rescue);
            }
            if (identity != null || !ContainerStart.isIntended()) {
                throw new InvalidConfig(
                        "Missing required parameter: 'FILE'. See: ensemble serve --help");
            }
            return ContainerStart.run(config -> run(config, rescue));
        } catch (InvalidConfig e) {
            System.err.println(e.getMessage());
            return ExitCode.INVALID_INVOCATION.number();
        }
    }

    private static int printKeys(String word) {
        String found = KeyReference.describe(word);
        if (found.isEmpty()) {
            System.err.println("--keys " + word + ": no key has that in its name or meaning");
            return ExitCode.INVALID_INVOCATION.number();
        }
        System.out.print(found);
        return ExitCode.NORMAL.number();
    }

    /// Addresses of pods change. Cache a resolved name for one second, and a failed lookup not at
    /// all.
    static void cacheNamesBriefly() {
        Security.setProperty("networkaddress.cache.ttl", "1");
        Security.setProperty("networkaddress.cache.negative.ttl", "0");
    }

    /// Runs a member until the process is told to stop. Returns the exit code if it cannot start.
    static int run(Config config, @Nullable QuorumLossRecovery rescue) {
        return run(() -> ServerNode.start(config, rescue));
    }

    /// Starts a member.
    interface Start {
        ServerNode start() throws StartFailure;
    }

    /// Runs a member until the process is told to stop. Returns the exit code if it cannot start.
    static int run(Start start) {
        JvmOptions.warnAboutIgnored();
        ServerNode node;
        try {
            node = start.start();
        } catch (StartFailure e) {
            LOG.atDebug().setCause(e).log("start failed");
            System.err.println(e.getMessage());
            return e.code().number();
        }
        haltOnUncaughtException();
        Runtime.getRuntime().addShutdownHook(new Thread(() -> stop(node), "stop"));
        ExitCode code = awaitEnd(node);
        // Halt: an orderly exit might wait for the part that has failed.
        Runtime.getRuntime().halt(code.number());
        return code.number();
    }

    /// Waits until the member stops by itself, and meanwhile releases unused memory.
    private static ExitCode awaitEnd(ServerNode node) {
        var memory = new IdleMemory();
        var ended = new CountDownLatch(1);
        var _ = node.ended().thenRun(ended::countDown);
        try {
            do {
                memory.check();
            } while (!ended.await(IdleMemory.INTERVAL.toMillis(), TimeUnit.MILLISECONDS));
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
        return node.ended().join();
    }

    /// Halts the process as soon as any thread fails, since it would look alive without working.
    static void haltOnUncaughtException() {
        Thread.setDefaultUncaughtExceptionHandler((thread, cause) -> {
            try {
                BackgroundLog.writeAll();
                LOG.atError().setCause(cause).log("thread {} died", thread.getName());
            } finally {
                Runtime.getRuntime().halt(ExitCode.UNEXPECTED_ERROR.number());
            }
        });
    }

    OptionalInt myid() {
        if (identity == null) {
            return OptionalInt.empty();
        }
        if (identity.pod != null) {
            return OptionalInt.of(identity.pod.first + identity.pod.index);
        }
        return identity.myid == null ? OptionalInt.empty() : OptionalInt.of(identity.myid);
    }

    /// Shutdown hook. Halts with exit code 0, since the JVM itself would exit with the code of the
    /// signal.
    private static void stop(ServerNode node) {
        LOG.info("stopping");
        node.close();
        LOG.info("stopped");
        Runtime.getRuntime().halt(ExitCode.NORMAL.number());
    }
}
