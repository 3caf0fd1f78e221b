package dev.ensemble.server;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.Dependency;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.core.importer.Location;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;

import java.nio.file.Files;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/// Checks which package may import which. Pure packages use no clock, thread, socket or file, so
/// that one seed reproduces the run of a whole ensemble.
///
/// Code generated from the `.proto` files is in the package `proto`.
@AnalyzeClasses(packages = "dev.ensemble.server", importOptions = LayoutTest.MainCode.class)
final class LayoutTest {
    /// Leaves out tests and fixtures, which other modules provide as directories or as jars.
    static final class MainCode implements ImportOption {
        @Override
        public boolean includes(Location location) {
            return Stream.of("/test-classes/", "-tests.jar", "/testkit/")
                    .noneMatch(location::contains);
        }
    }

    private static final String ROOT = "dev.ensemble.server.";

    /// Packages of the JDK and of libraries that pure code may use.
    private static final Set<String> PURE_PACKAGES =
            Set.of(
                    "java.lang",
                    "java.lang.invoke",
                    "java.lang.runtime",
                    "java.util",
                    "java.util.function",
                    "java.util.stream",
                    "java.util.zip",
                    "java.nio.charset",
                    "org.jspecify.annotations");

    /// Classes of those packages that pure code must not use: clocks, threads, and anything that
    /// differs from run to run.
    private static final Set<String> IMPURE_CLASSES =
            Set.of(
                    "java.lang.Thread",
                    "java.lang.ThreadLocal",
                    "java.lang.Process",
                    "java.lang.ProcessBuilder",
                    "java.lang.Runtime",
                    "java.util.Timer",
                    "java.util.UUID");

    /// The only class of `java.nio` that pure code may use. Views of byte arrays need it to read
    /// numbers.
    private static final String BYTE_ORDER = "java.nio.ByteOrder";

    private static final DescribedPredicate<JavaClass> IMPURE =
            describe(
                    "impure",
                    type ->
                            !type.isPrimitive()
                                    && !type.isArray()
                                    && !type.getPackageName().startsWith("dev.ensemble.server")
                                    && !type.getFullName().equals(BYTE_ORDER)
                                    && (!PURE_PACKAGES.contains(type.getPackageName())
                                            || IMPURE_CLASSES.contains(type.getFullName())));

    /// What each package may import; `*` is any package, as long as no cycle results.
    private static final Map<String, Set<String>> MAY_IMPORT =
            table(
                    """
                    model:
                    zab.liveness:
                    zab: model zab.liveness
                    tree: model
                    tree.request: model tree
                    session: model
                    member: model session tree tree.request zab zab.liveness
                    files:
                    text:
                    memory: tree.request
                    metrics:
                    proto:
                    wire: model
                    auth.kerberos: files text
                    auth.login: auth.kerberos
                    auth: auth.kerberos model
                    tls: files
                    codec: model proto tree
                    transport:
                    http: tls transport
                    store.disk:
                    store.log: codec metrics model store.disk zab
                    store.state: codec memory model store.disk store.history tree
                    store.history: codec model store.disk store.log tree
                    store: codec files memory model store.disk store.history store.log store.state
                        tree zab zab.liveness
                    history: model store.history store.log tree tree.request
                    link: codec files model proto tls transport tree zab zab.liveness
                    client.stats: metrics model tree wire
                    client.activity: metrics model
                    client.budget: memory model
                    client.io: client.budget model wire
                    client.fair: client.stats model tree
                    client: auth client.activity client.budget client.fair client.io client.stats
                        member memory model session text tls transport tree tree.request wire
                    config: auth auth.kerberos auth.login client client.fair client.stats files
                        member model store.disk tls zab.liveness
                    container: config files
                    process: config metrics text
                    loop: client client.stats config link member metrics model process store
                        store.disk store.history store.log store.state transport tree zab
                        zab.liveness
                    admin.api: diagnosis.api http
                    status: admin.api auth client client.stats config http link loop member memory
                        metrics model process store store.history store.log tls tree zab
                        zab.liveness
                    admin.query: admin.api auth config diagnosis.api http link loop model status
                        tree zab
                    admin: admin.api admin.query auth client client.stats config files http loop
                        member model status store store.history store.log tls tree tree.request zab
                        zookeeper.files
                    admin.history: admin admin.api admin.query auth client config files history http
                        loop member model process status store store.history text tree tree.request
                    diagnosis.api: client.activity
                    diagnosis: *
                    rebalance: admin.api admin.query client client.activity config diagnosis
                        diagnosis.api http loop model status tree
                    zookeeper.files: files memory model tree wire
                    zookeeper.quorum: auth.login memory model tree wire zookeeper.files
                    backup.s3: files
                    backup: backup.s3 files memory model store store.disk tree zookeeper.files
                    shell.client: auth.login model tls wire
                    shell: auth.kerberos auth.login config files model process shell.client text tls
                    node: *
                    mirror: *
                    migrate: *
                    tool.common: admin config container files http process text tls
                    tool.diagnosis: admin.api config diagnosis.api files http text tls tool.common
                    tool.data: *
                    tool: *
                    """);

    @ArchTest static final ArchRule MODEL_IS_PURE = pure("model");
    @ArchTest static final ArchRule ZAB_IS_PURE = pure("zab");
    @ArchTest static final ArchRule TREE_IS_PURE = pure("tree");
    @ArchTest static final ArchRule SESSION_IS_PURE = pure("session");
    @ArchTest static final ArchRule MEMBER_IS_PURE = pure("member");

    @ArchTest
    static final ArchRule NO_CYCLES = slices().matching(ROOT + "(**)").should().beFreeOfCycles();

    @ArchTest
    static void packagesImportOnlyWhatTheTableAllows(JavaClasses classes) {
        var violations = new TreeSet<String>();
        for (JavaClass type : classes) {
            if (!type.getPackageName().startsWith(ROOT)) {
                continue;
            }
            Set<String> allowed = MAY_IMPORT.get(packageOf(type));
            assertNotNull(allowed, "no row for package " + packageOf(type));
            for (Dependency dependency : type.getDirectDependenciesFromSelf()) {
                JavaClass target = dependency.getTargetClass().getBaseComponentType();
                if (target.getPackageName().startsWith(ROOT)
                        && !target.getPackageName().equals(type.getPackageName())
                        && !allowed.contains("*")
                        && !allowed.contains(packageOf(target))) {
                    violations.add(type.getName() + " uses " + target.getName());
                }
            }
        }
        assertEquals(Set.of(), violations);
    }

    @ArchTest
    static final ArchRule ROCKSDB_STAYS_IN_THE_CHECKPOINT =
            onlyUserOf("org.rocksdb..", "store.state");

    @ArchTest
    static final ArchRule AMAZON_STAYS_IN_S3 = onlyUserOf("software.amazon..", "backup.s3");

    /// `Files.getFileStore` fails in a chroot, whose `/` is not a mount point.
    /// `File.getUsableSpace` does not. `Disk.isInMemory` handles that case.
    @ArchTest
    static final ArchRule NOTHING_NEEDS_A_MOUNT_POINT =
            noClasses()
                    .should()
                    .callMethodWhere(
                            describe(
                                    "the target is Files.getFileStore",
                                    call ->
                                            call.getTargetOwner().isEquivalentTo(Files.class)
                                                    && call.getName().equals("getFileStore")
                                                    && !call.getOrigin()
                                                            .getName()
                                                            .equals("isInMemory")));

    @ArchTest
    static final ArchRule NOTHING_KNOWS_KUBERNETES =
            noClasses()
                    .should()
                    .dependOnClassesThat()
                    .resideInAnyPackage(
                            "io.fabric8..", "io.javaoperatorsdk..", "dev.ensemble.operator..");

    static ArchRule pure(String name) {
        return noClasses()
                .that()
                .resideInAPackage(ROOT + name + "..")
                .should()
                .dependOnClassesThat(IMPURE)
                .orShould()
                .callMethod(System.class, "nanoTime")
                .orShould()
                .callMethod(System.class, "currentTimeMillis")
                .orShould()
                .callMethod(System.class, "getProperty", String.class)
                .orShould()
                .callMethod(System.class, "getenv", String.class)
                .orShould()
                .callMethod(Math.class, "random")
                .orShould()
                .callConstructor(java.util.Random.class)
                .allowEmptyShould(true)
                .because("one seed must replay a whole ensemble");
    }

    private static ArchRule onlyUserOf(String library, String user) {
        return noClasses()
                .that()
                .resideOutsideOfPackage(ROOT + user)
                .should()
                .dependOnClassesThat()
                .resideInAPackage(library);
    }

    private static String packageOf(JavaClass type) {
        return type.getPackageName().substring(ROOT.length());
    }

    /// Parses rows of the form `package: import import`, which may span lines.
    private static Map<String, Set<String>> table(String text) {
        var table = new HashMap<String, Set<String>>();
        Set<String> row = new HashSet<>();
        for (String word : text.strip().split("\\s+", -1)) {
            if (word.endsWith(":")) {
                row = new HashSet<>();
                table.put(word.substring(0, word.length() - 1), row);
            } else {
                row.add(word);
            }
        }
        return table;
    }
}
