package dev.ensemble.operator.controller.ensemble;

/// Deliberate faults in what the controllers of a [SimulatedWorkflow] observe.
enum WorkflowMutation {
    RECOVERS_WITHOUT_APPROVAL("nobody approved this recovery", 0),
    RECOVERY_APPROVAL_CARRIES_OVER("nobody approved this recovery", 0),
    OVERLOOKS_THE_QUORUM("recovers although a leader has a quorum", 4),
    IGNORES_ZXIDS("another member has newer data", 1),
    RESTORES_UNDER_RUNNING_MEMBERS("restores while members run", 0),
    TAKES_FAILED_RESTORE_FOR_COMPLETE("starts without the backup", 0),
    CUTS_WITHOUT_APPROVAL("nobody approved this cutover", 1),
    MIGRATION_APPROVAL_CARRIES_OVER("nobody approved this cutover", 3),
    OVERLOOKS_A_CUTOVER("undone before the outcome of its cutover is known", 1),
    BACKS_UP_THE_LEADER("must not serve a backup", 4),
    FORGETS_FINISHED_BACKUPS("a finished backup is taken again", 0),
    DELETES_RETAINED_ZNODES("deletes a tenant's data", 0),
    IGNORES_REVOCATION("grants access to a revoked tenant", 0),
    TAKES_SILENCE_FOR_DONE("the password in the Secret is invalid", 0);

    private final String violation;
    private final long seed;

    WorkflowMutation(String violation, long seed) {
        this.seed = seed;
        this.violation = violation;
    }

    /// Returns a part of the message of the invariant that must fail.
    String violation() {
        return violation;
    }

    /// Returns a history that detects the mutation. If it no longer does, the test prints another.
    long seed() {
        return seed;
    }

    boolean concernsMigration() {
        return violation.contains("cutover");
    }
}
