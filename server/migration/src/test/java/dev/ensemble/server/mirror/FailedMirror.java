package dev.ensemble.server.mirror;

import dev.ensemble.server.config.Config;
import dev.ensemble.server.process.ExitCode;
import dev.ensemble.server.process.StartFailure;
import dev.ensemble.server.testkit.FreePorts;

import java.util.List;

/// Starts a mirror and fails it, as an unexpected error while storing does.
public final class FailedMirror {
    private FailedMirror() {}

    public static EmbeddedMirror start(Config config) throws StartFailure {
        var source = new MirrorSource("127.0.0.1", FreePorts.take(), FreePorts.take());
        MirrorNode node = MirrorNode.start(config, List.of(source));
        node.ended().complete(ExitCode.UNEXPECTED_ERROR);
        return new EmbeddedMirror(config, node);
    }
}
