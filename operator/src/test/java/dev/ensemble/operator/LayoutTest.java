package dev.ensemble.operator;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.core.importer.ImportOption.DoNotIncludeTests;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;

import java.util.List;

/// Checks which package may import which. Decisions must depend neither on the API server nor on
/// running members.
@AnalyzeClasses(packages = "dev.ensemble.operator", importOptions = DoNotIncludeTests.class)
final class LayoutTest {
    private static final String ROOT = "dev.ensemble.operator.";
    private static final List<String> ALL =
            List.of(
                    "api",
                    "certificates",
                    "resources",
                    "plan",
                    "status",
                    "memberclient",
                    "kube",
                    "controller",
                    "tool");

    @ArchTest static final ArchRule API = mayImport("api");
    @ArchTest static final ArchRule CERTIFICATES = mayImport("certificates");
    @ArchTest static final ArchRule RESOURCES = mayImport("resources", "api");
    @ArchTest static final ArchRule PLAN = mayImport("plan", "api");
    @ArchTest static final ArchRule STATUS = mayImport("status", "api", "plan");
    @ArchTest static final ArchRule MEMBER_CLIENT = mayImport("memberclient", "api");
    @ArchTest static final ArchRule KUBE = mayImport("kube", "api", "plan", "resources");

    @ArchTest
    static final ArchRule CONTROLLER =
            mayImport(
                    "controller",
                    "api",
                    "certificates",
                    "resources",
                    "plan",
                    "status",
                    "memberclient",
                    "kube");

    @ArchTest
    static final ArchRule ONLY_CONTROLLERS_AND_TOOLS_TALK_TO_THE_API_SERVER =
            noClasses()
                    .that()
                    .resideOutsideOfPackages(
                            ROOT + "kube..", ROOT + "controller..", ROOT + "tool..")
                    .should()
                    .dependOnClassesThat()
                    .resideInAnyPackage(
                            "io.fabric8.kubernetes.client.dsl..",
                            "io.fabric8.kubernetes.client.informers..",
                            "io.javaoperatorsdk..")
                    .orShould()
                    .dependOnClassesThat()
                    .haveFullyQualifiedName("io.fabric8.kubernetes.client.KubernetesClient")
                    .allowEmptyShould(true);

    @ArchTest
    static final ArchRule NO_CYCLES = slices().matching(ROOT + "(**)").should().beFreeOfCycles();

    @ArchTest
    static final ArchRule DECISIONS_DO_NOTHING =
            noClasses()
                    .that()
                    .resideInAnyPackage(ROOT + "plan..", ROOT + "status..", ROOT + "resources..")
                    .should()
                    .dependOnClassesThat()
                    .resideInAnyPackage(
                            "java.io..", "java.net..", "java.nio.file..", "java.util.concurrent..")
                    .orShould()
                    .dependOnClassesThat()
                    .haveFullyQualifiedName(Thread.class.getName())
                    .orShould()
                    .callMethod(System.class, "nanoTime")
                    .orShould()
                    .callMethod(System.class, "currentTimeMillis")
                    .allowEmptyShould(true);

    /// Returns the rule that a package may import only these of our packages, and itself.
    private static ArchRule mayImport(String name, String... others) {
        String[] forbidden =
                ALL.stream()
                        .filter(each -> !each.equals(name) && !List.of(others).contains(each))
                        .map(each -> ROOT + each + "..")
                        .toArray(String[]::new);
        return noClasses()
                .that()
                .resideInAPackage(ROOT + name + "..")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(forbidden)
                .allowEmptyShould(true);
    }
}
