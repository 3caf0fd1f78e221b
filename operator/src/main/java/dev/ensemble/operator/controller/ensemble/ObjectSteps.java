package dev.ensemble.operator.controller.ensemble;

import dev.ensemble.operator.certificates.CertificateRotation;
import dev.ensemble.operator.kube.ApiErrors;
import dev.ensemble.operator.kube.ClusterSnapshot;
import dev.ensemble.operator.kube.EventRecorder;
import dev.ensemble.operator.kube.Ownership;
import dev.ensemble.operator.plan.Decision;
import dev.ensemble.operator.plan.Facts.Diagnosis;
import dev.ensemble.operator.plan.ObjectFacts.Change;
import dev.ensemble.operator.plan.Step;
import dev.ensemble.operator.resources.CertManagerCertificate;
import dev.ensemble.operator.resources.EnsembleObjects;
import dev.ensemble.operator.resources.InvalidSpecException;
import dev.ensemble.operator.resources.RenderContext;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.api.model.networking.v1.NetworkPolicy;
import io.fabric8.kubernetes.client.KubernetesClientException;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/// Executes the steps that write Secrets, the ConfigMap, the StatefulSets and the other generated
/// objects.
record ObjectSteps(Execution execution) {
    Step updateCertificates() {
        store(execution.seen().caUpdate());
        return new Step.Wait(List.of("the new certificates to take effect"));
    }

    private boolean store(OperatorCa.Update update) {
        boolean stored = update.store(execution.writer());
        if (stored && update.description() != null) {
            execution.recordEvent(
                    EventRecorder.EventReason.CertificatesChanged, update.description());
        }
        return stored;
    }

    Step requestCertificate(Step.RequestCertificate request) {
        CertManagerCertificate.of(execution.context()).stream()
                .filter(each -> each.getMetadata().getName().equals(request.name()))
                .forEach(execution.writer()::requestCertificate);
        return new Step.Wait(List.of("Certificate " + request.name() + " to be issued"));
    }

    Step apply(Step.ApplyObjects step) {
        List<String> changed = new ArrayList<>();
        for (Change change : step.changes()) {
            switch (change) {
                case Change.Apply apply -> {
                    execution.writer().apply(apply.desired(), apply.existing());
                    changed.add(describe(apply.desired()));
                    recordHibernation(apply.existing());
                }
                case Change.Delete(HasMetadata existing) -> {
                    if (delete(existing)) {
                        changed.add("(removed) " + describe(existing));
                    }
                }
                case Change.Inherit inherit -> {
                    execution
                            .writer()
                            .patchPvcMetadata(
                                    inherit.pvc(), inherit.labels(), inherit.annotations());
                    changed.add(describe(inherit.pvc()));
                }
                case Change.Annotate annotate -> {
                    execution.writer().annotatePvc(annotate.pvc(), annotate.annotations());
                    changed.add(describe(annotate.pvc()));
                }
            }
        }
        if (!changed.isEmpty()) {
            execution.recordEvent(
                    EventRecorder.EventReason.Applied, "Applied " + String.join(", ", changed));
        }
        return new Step.Wait(List.of("the applied changes to take effect"));
    }

    private static String describe(HasMetadata object) {
        return object.getKind() + " " + object.getMetadata().getName();
    }

    /// The roles of an earlier release do not allow deleting a NetworkPolicy.
    private boolean delete(HasMetadata existing) {
        try {
            return execution.writer().deleteObject(existing);
        } catch (KubernetesClientException e) {
            if (!(existing instanceof NetworkPolicy) || !ApiErrors.isForbidden(e)) {
                throw e;
            }
            execution.rejections().recordPolicyDeletionForbidden();
            return false;
        }
    }

    /// @param before an object as it was before an apply
    private void recordHibernation(@Nullable HasMetadata before) {
        RenderContext context = execution.context();
        if (!(before instanceof StatefulSet set)
                || !set.getMetadata().getName().equals(context.name())) {
            return;
        }
        boolean wasHibernated = Objects.requireNonNullElse(set.getSpec().getReplicas(), 0) == 0;
        if (context.spec().hibernate() && !wasHibernated) {
            execution.recordEvent(
                    EventRecorder.EventReason.Hibernated,
                    execution.snapshot().restoreInProgress() == null
                            ? "spec.hibernate is set: all members are stopped"
                            : "A backup is being restored: all members are stopped until it is"
                                    + " complete");
        } else if (wasHibernated && !context.spec().hibernate()) {
            execution.recordEvent(
                    EventRecorder.EventReason.Resumed, "The members are started again");
        }
    }

    Decision scaleVoters(Step.ScaleVoterPods step) {
        return moveTo(
                execution.context().withSize(step.to()),
                step,
                EventRecorder.EventReason.Resized,
                "There will be %d members instead of %d".formatted(step.to(), step.from()));
    }

    Decision scaleObservers(Step.ScaleObserverPods step) {
        return signAndMoveTo(
                execution.context().withObservers(step.to()),
                step,
                EventRecorder.EventReason.Resized,
                "There will be %d observers instead of %d".formatted(step.to(), step.from()));
    }

    Decision advanceTls(Step.AdvanceTls step) {
        return signAndMoveTo(
                execution.context().withStage(step.stage()),
                step,
                EventRecorder.EventReason.TlsMoved,
                "Next stage of TLS: " + step.stage().says());
    }

    /// Certificates come first, because a member does not start without the files that its
    /// configuration names.
    private Decision signAndMoveTo(
            RenderContext next, Step step, EventRecorder.EventReason reason, String message) {
        OperatorCa.Update update =
                new OperatorCa(
                                execution.reader(),
                                execution.dependencies().certificateIssuer(),
                                execution.context(),
                                execution.seen().now())
                        .prepare(
                                next.tls().stage(), CertificateRotation.LoadedCertificates.UNKNOWN);
        if (update.problem() != null) {
            return blocked(update.problem());
        }
        return store(update)
                ? moveTo(next, step, reason, message)
                : new Decision(new Step.Wait(List.of("the current version of the Secrets")), null);
    }

    /// Applies the objects that record size and TLS stage. The ConfigMap comes first: a new member
    /// must find itself in its configuration file.
    private Decision moveTo(
            RenderContext next, Step step, EventRecorder.EventReason reason, String message) {
        EnsembleObjects desired = render(next);
        ClusterSnapshot snapshot = execution.snapshot();
        List<Change.Apply> changes = new ArrayList<>();
        changes.add(new Change.Apply(desired.config(), snapshot.config()));
        changes.add(new Change.Apply(desired.voterSet(), snapshot.members()));
        if (desired.observerSet() != null) {
            changes.add(new Change.Apply(desired.observerSet(), snapshot.observers()));
        }
        for (Change.Apply change : changes) {
            switch (execution.reader().drift(change.desired(), change.existing())) {
                case NONE, LEFTOVER -> {}
                case DIFFERS -> execution.writer().apply(change.desired(), change.existing());
                case FOREIGN -> {
                    return blocked(Ownership.conflict(change.desired()));
                }
            }
        }
        execution.recordEvent(reason, message);
        return new Decision(step, null);
    }

    private static Decision blocked(Diagnosis problem) {
        return new Decision(new Step.Wait(List.of(problem.message())), problem);
    }

    private EnsembleObjects render(RenderContext next) {
        try {
            return execution.dependencies().renderer().render(next);
        } catch (InvalidSpecException e) {
            throw new AssertionError("the same spec was valid for the current objects", e);
        }
    }
}
