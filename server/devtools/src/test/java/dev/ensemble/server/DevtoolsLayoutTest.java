package dev.ensemble.server;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;

/// Which package of this module may import which. See [LayoutTest] for the server's own.
@AnalyzeClasses(
        packages = {
            "dev.ensemble.server.simulation",
            "dev.ensemble.server.bench",
            "dev.ensemble.server.devtools"
        },
        importOptions = LayoutTest.MainCode.class)
final class DevtoolsLayoutTest {
    @ArchTest static final ArchRule SIMULATION_IS_PURE = LayoutTest.pure("simulation");

    @ArchTest
    static final ArchRule SIMULATION_IMPORTS_ONLY_THE_PURE_CORE =
            classes()
                    .that()
                    .resideInAPackage("..simulation..")
                    .should()
                    .onlyDependOnClassesThat()
                    .resideInAnyPackage(
                            "java..",
                            "org.jspecify..",
                            "..server.simulation..",
                            "..server.logfaults",
                            "..server.member",
                            "..server.model",
                            "..server.session",
                            "..server.tree..",
                            "..server.zab..");

    @ArchTest
    static final ArchRule NO_CYCLES =
            slices().matching("dev.ensemble.server.(**)").should().beFreeOfCycles();
}
