package dev.ensemble.server.mirror;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Steps of a cutover, in order. Each one is logged when it is done, so the log shows how far a
/// rejected or interrupted cutover got, and which step was slow.
///
/// Up to [#CAUGHT_UP] nothing has changed, and a restarted mirror continues to mirror. From [#SEAL]
/// on it finishes the cutover instead.
public enum CutStep {
    CHECK("the mirror follows the current leader"),
    HOLD("new requests of clients wait"),
    BARRIER("the mirror has everything that the leader has proposed"),
    CAUGHT_UP("ZooKeeper can commit nothing that the mirror lacks"),
    SEAL("the mirror has stopped; its data is complete"),
    BECOME_MEMBER("the data belongs to a member");

    private static final Logger LOG = LoggerFactory.getLogger(CutStep.class);

    private final String result;

    CutStep(String result) {
        this.result = result;
    }

    /// Called when the step is done.
    void done() {
        LOG.info("cut: {}", this);
    }

    @Override
    public String toString() {
        return result;
    }
}
