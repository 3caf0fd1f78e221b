package dev.ensemble.cli;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.importer.ImportOption.DoNotIncludeTests;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;

/// Checks what the user-facing tools may import. The operator makes the decisions, and the server
/// is a separate process.
@AnalyzeClasses(packages = "dev.ensemble.cli", importOptions = DoNotIncludeTests.class)
final class LayoutTest {
    @ArchTest
    static final ArchRule CLI_SHOWS_WHAT_OTHERS_DECIDED =
            noClasses()
                    .that()
                    .resideInAPackage("dev.ensemble.cli..")
                    .should()
                    .dependOnClassesThat()
                    .resideInAnyPackage(
                            "dev.ensemble.operator.certificates..",
                            "dev.ensemble.operator.plan..",
                            "dev.ensemble.operator.status..",
                            "dev.ensemble.operator.kube..",
                            "dev.ensemble.operator.controller..",
                            "dev.ensemble.server.model..",
                            "dev.ensemble.server.node..",
                            "dev.ensemble.server.store..",
                            "dev.ensemble.server.zab..");
}
