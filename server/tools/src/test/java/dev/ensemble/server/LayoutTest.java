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
                    zab.commit: model
                    zab: model zab.commit zab.liveness
                    tree.tenant: model
                    tree: model tree.tenant
                    tree.request: model tree tree.tenant
                    session: model
                    tree.edit: model tree tree.request tree.tenant
                    member: model session tree tree.edit tree.request tree.tenant zab zab.liveness
                    files:
                    text:
                    memory:
                    capacity: memory tree.request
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
                    store.state: capacity codec model store.disk store.history tree
                    store.versions: codec model store.disk tree
                    store.history: model store.disk store.log store.versions tree
                    store.scrub: store.disk
                    store: capacity codec files model store.disk store.history store.log store.scrub store.state store.versions tree zab
                        zab.liveness
                    history: model store.history store.log tree tree.edit tree.tenant
                    link: codec files model proto tls transport tree zab zab.liveness
                    client.stats: metrics model tree wire
                    client.activity: metrics model
                    client.budget: memory model
                    client.io: client.budget model wire
                    client.fair: client.stats model tree.tenant
                    client: auth client.activity client.budget client.fair client.io client.stats member memory model session tls transport tree tree.request text
                        tree.tenant wire
                    config: auth auth.kerberos auth.login client client.fair client.stats files member model store.disk tls zab.liveness
                    container: config files
                    process: config metrics text
                    loop: client client.stats config link member metrics model process store store.disk store.history store.log
                        store.scrub store.state store.versions transport tree zab zab.liveness
                    admin.api: diagnosis.api http
                    status: admin.api auth capacity client client.stats config http link loop memory metrics model process store
                        member store.history store.log store.scrub tls tree zab zab.liveness
                    admin.query: admin.api auth http model tree
                    admin: admin.api admin.query auth client client.stats config files http loop member model status store
                        store.log store.versions tls tree tree.request tree.tenant zab zookeeper.files
                    admin.members: admin.query config diagnosis.api http link loop model status zab
                    admin.history: admin admin.api admin.members admin.query auth client config files history http loop member text
                        model process status store store.history store.versions tree tree.edit tree.tenant
                    diagnosis.api: client.activity
                    diagnosis.scan: admin.query auth client model status tree tree.tenant
                    diagnosis.events: diagnosis.api loop metrics store.log zab
                    diagnosis.load: admin.members admin.query client client.activity diagnosis.api
                        diagnosis.events diagnosis.scan loop status
                    diagnosis.sessions: admin.members admin.query auth client client.activity diagnosis.api
                        diagnosis.events diagnosis.scan metrics model status tree
                    diagnosis.znodes: admin.members admin.query client client.activity diagnosis.api
                        diagnosis.scan diagnosis.sessions model status tree
                    diagnosis: *
                    rebalance: admin.api admin.members admin.query client client.activity diagnosis.api
                        diagnosis.sessions config http loop model status tree
                    zookeeper.files: capacity files model tree wire
                    zookeeper.quorum: auth.login capacity model tree wire zookeeper.files
                    backup.s3: files
                    backup: backup.s3 capacity files model store store.disk tree zookeeper.files
                    shell.client: auth.login model tls wire
                    shell: auth.kerberos auth.login config files model process shell.client tls text
                    node: *
                    mirror: *
                    migrate: *
                    tool.common: config process files text tls
                    tool.adminport: admin config container files http process tls tool.common text
                    tool.history: admin.api config http tls tool.adminport text
                    tool.diagnosis: config diagnosis.api files http tls tool.adminport text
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
