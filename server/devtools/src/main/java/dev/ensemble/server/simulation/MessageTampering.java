package dev.ensemble.server.simulation;

import dev.ensemble.server.simulation.core.SeededRandom;
import dev.ensemble.server.zab.Hello;
import dev.ensemble.server.zab.Message;

import java.util.List;

/// Alters messages in transit as the active [Mutation] requires, so that their sender seems to
/// break a rule of the protocol.
final class MessageTampering {
    private static final double HIGH_PROBABILITY = 0.5;
    private static final double LOW_PROBABILITY = 0.01;

    private final Mutation mutation;
    private final SeededRandom random;

    MessageTampering(Mutation mutation, SeededRandom random) {
        this.mutation = mutation;
        this.random = random;
    }

    /// Returns the message as it arrives; unchanged unless a mutation applies.
    Message tampered(int from, Message message) {
        return switch (message) {
            case Message.TreeDigest(long zxid, long digest, boolean _, int version)
                    when mutation == Mutation.TREE_DIFFERS && from == 2 ->
                    new Message.TreeDigest(zxid, digest + 1, false, version);
            case Message.Commit(long zxid)
                    when applies(Mutation.COMMITS_TOO_EARLY, LOW_PROBABILITY) ->
                    new Message.Commit(zxid + 3);
            case Message.Ack(long zxid) when applies(Mutation.ACKS_TOO_MUCH, LOW_PROBABILITY) ->
                    new Message.Ack(zxid + 3);
            case Message.AckEpoch said -> understateHistory(said);
            case Message.Notification said
                    when applies(Mutation.COMMITTED_OVERSTATED, HIGH_PROBABILITY) ->
                    new Message.Notification(
                            said.state(),
                            said.leader(),
                            said.zxid(),
                            said.peerEpoch(),
                            said.round(),
                            said.diskState(),
                            said.founders(),
                            said.committed() + 3,
                            said.repair(),
                            said.reach());
            case Message.CopiedEntries(long logEnd, var source, var _)
                    when mutation == Mutation.EPOCH_COPIED_WITHOUT_LOG ->
                    new Message.CopiedEntries(
                            logEnd,
                            new Message.LogPosition(source.epoch(), logEnd),
                            new Message.RepairEntries(logEnd, List.of(), 0));
            default -> message;
        };
    }

    private Message.AckEpoch understateHistory(Message.AckEpoch said) {
        List<Long> ends = said.epochEnds();
        if (ends.size() > 1 && applies(Mutation.HISTORY_UNDERSTATED, HIGH_PROBABILITY)) {
            List<Long> fewer = ends.subList(0, ends.size() - 1);
            return new Message.AckEpoch(
                    said.promised(), said.currentEpoch() - 1, fewer.getLast(), fewer);
        }
        return said;
    }

    /// Returns whether this message arrives twice, as if its sender had sent it twice.
    boolean isDuplicated(Message message) {
        return message instanceof Message.Forward && applies(Mutation.ASKS_TWICE, LOW_PROBABILITY);
    }

    /// Returns the hello as it arrives; unchanged unless a mutation applies.
    Hello tampered(Hello hello) {
        return mutation == Mutation.LEVEL_OVERSTATED
                ? new Hello(
                        Hello.PROTOCOL,
                        hello.ensembleId(),
                        hello.myid(),
                        hello.incarnation(),
                        hello.starts(),
                        hello.state(),
                        hello.bootstrapRecord(),
                        hello.maxFrameBytes(),
                        hello.capacity(),
                        hello.declaration())
                : hello;
    }

    private boolean applies(Mutation wanted, double probability) {
        return mutation == wanted && random.happens(probability);
    }
}
