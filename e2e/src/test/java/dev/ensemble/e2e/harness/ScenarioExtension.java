package dev.ensemble.e2e.harness;

import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.jupiter.api.extension.TestExecutionExceptionHandler;
import org.opentest4j.TestAbortedException;

import java.util.Locale;

/// JUnit extension that passes a `Scenario` to tests with such a parameter. Skips them if there is
/// no cluster. All tests of a run share the cluster and the operator.
public final class ScenarioExtension
        implements ExecutionCondition,
                ParameterResolver,
                TestExecutionExceptionHandler,
                AfterEachCallback {
    private static final ExtensionContext.Namespace STORE =
            ExtensionContext.Namespace.create(ScenarioExtension.class);

    /// Cluster and operator for all tests of a run.
    private sealed interface Environment {
        /// @param reason why there is no cluster
        record Missing(String reason) implements Environment {}

        /// JUnit closes this at the end of the run.
        record Available(Settings settings, Cluster cluster, Operator operator)
                implements Environment, AutoCloseable {
            @Override
            public void close() {
                try (cluster) {
                    operator.close();
                }
            }
        }

        static Environment find() {
            Settings settings = Settings.of(System.getenv());
            return switch (Cluster.find(settings)) {
                case Cluster.SearchResult.Available(Cluster cluster) ->
                        new Available(settings, cluster, new Operator(cluster, settings));
                case Cluster.SearchResult.Missing(String reason) when settings.requireCluster() ->
                        throw new IllegalStateException(
                                "ENSEMBLE_E2E_REQUIRE_CLUSTER is set, but " + reason);
                case Cluster.SearchResult.Missing(String reason) -> new Missing(reason);
            };
        }
    }

    private static Environment environment(ExtensionContext context) {
        return context.getRoot()
                .getStore(STORE)
                .getOrComputeIfAbsent(
                        Environment.class, _ -> Environment.find(), Environment.class);
    }

    @Override
    public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
        return switch (environment(context)) {
            case Environment.Missing(String reason) -> {
                System.out.println(context.getDisplayName() + " is skipped: " + reason);
                yield ConditionEvaluationResult.disabled(reason);
            }
            case Environment.Available _ -> ConditionEvaluationResult.enabled("there is a cluster");
        };
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        return parameter.getParameter().getType() == Scenario.class;
    }

    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        return switch (environment(context)) {
            case Environment.Missing(String reason) -> throw new IllegalStateException(reason);
            case Environment.Available open -> {
                var story =
                        new Scenario(
                                open.cluster(), open.settings(), open.operator(), name(context));
                context.getStore(STORE).put(Scenario.class, story);
                story.open();
                yield story;
            }
        };
    }

    /// Returns the name for the directory and namespace, such as `day-two` for `DayTwoIT`.
    private static String name(ExtensionContext context) {
        return context.getRequiredTestClass()
                .getSimpleName()
                .replaceAll("IT$", "")
                .replaceAll("(?<=[a-z])(?=[A-Z])", "-")
                .toLowerCase(Locale.ROOT);
    }

    @Override
    public void handleTestExecutionException(ExtensionContext context, Throwable failure)
            throws Throwable {
        Scenario story = context.getStore(STORE).get(Scenario.class, Scenario.class);
        throw story == null || failure instanceof TestAbortedException
                ? failure
                : story.explained(failure);
    }

    @Override
    public void afterEach(ExtensionContext context) {
        Scenario story = context.getStore(STORE).remove(Scenario.class, Scenario.class);
        if (story == null) {
            return;
        }
        context.getExecutionException()
                .filter(e -> !(e instanceof TestAbortedException))
                .ifPresent(story::saveDiagnostics);
        story.close();
    }
}
