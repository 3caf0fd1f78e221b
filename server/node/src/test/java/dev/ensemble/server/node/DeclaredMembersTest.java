package dev.ensemble.server.node;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.ensemble.server.config.Config;
import dev.ensemble.server.member.AdminAnswer;
import dev.ensemble.server.model.QuorumConfig;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;

final class DeclaredMembersTest {
    @TempDir Path directory;

    @Test
    void aMemberThatIsRemovedRightAfterJoiningIsNotAddedAgain() throws Exception {
        Path file =
                Files.writeString(
                        directory.resolve("zoo.cfg"),
                        """
                        dataDir=%s
                        initLimit=5
                        syncLimit=2
                        clientPort=2181
                        server.1=127.0.0.1:2881:3881
                        server.2=127.0.0.1:2882:3882
                        """
                                .formatted(directory));
        QuorumConfig declared = Config.load(file, OptionalInt.of(1)).membership().declared();
        QuorumConfig alone = declared.reducedTo(1, 7);
        var events = new ArrayList<String>();
        var inFile = new AtomicReference<>(declared);
        var members =
                new DeclaredMembers(
                        () -> Objects.requireNonNull(inFile.get()),
                        () -> null,
                        () -> events.add("joined"),
                        _ -> {
                            events.add("add");
                            return CompletableFuture.completedStage(
                                    new AdminAnswer.MembershipChanged(declared));
                        });

        inFile.set(alone);
        members.check(alone, true);
        assertEquals(List.of(), events, "the file no longer declares member 2");

        inFile.set(declared);
        members.check(alone, true);
        members.check(alone, true); // Member 2 has joined and was removed in between.

        assertEquals(List.of("add", "joined"), events);
    }
}
