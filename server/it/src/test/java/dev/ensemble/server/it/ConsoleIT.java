package dev.ensemble.server.it;

import static org.apache.zookeeper.CreateMode.CONTAINER;
import static org.apache.zookeeper.CreateMode.EPHEMERAL;
import static org.apache.zookeeper.CreateMode.PERSISTENT;
import static org.apache.zookeeper.CreateMode.PERSISTENT_SEQUENTIAL;
import static org.apache.zookeeper.ZooDefs.Ids.OPEN_ACL_UNSAFE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.ensemble.server.auth.DigestScheme;
import dev.ensemble.server.it.Incidents.Incident;
import dev.ensemble.server.testkit.TestClients;
import dev.ensemble.server.tool.CommandRun;

import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.ACL;
import org.apache.zookeeper.data.Id;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.Keys;

import java.io.ByteArrayOutputStream;
import java.net.URLEncoder;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.zip.GZIPOutputStream;

/// The web console of member 1 in Chromium: it names the cause of each of the [Incidents], edits
/// and undoes, and shows each caller only what it may see. Any script error or violation of the
/// page's security policy fails the test in which it occurs.
@Timeout(900)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@SuppressWarnings("NullAway.Init") // Set before all tests.
final class ConsoleIT {
    private static final String MARKUP = "<img src=x onerror=alert(1)>";
    private static final Deque<AutoCloseable> STARTED = new ArrayDeque<>();

    private static Incidents incidents;
    private static ZooKeeper client;
    private static Browser browser;

    /// Whether the browser has a permit that allows writes.
    private static boolean isWriter;

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        Browser.assumeInstalled();
        incidents =
                new Incidents(
                        directory,
                        """
                        admin.tokenMayWrite=true
                        admin.trustedIdentities=digest:%s
                        DigestAuthenticationProvider.superDigest=%s
                        """
                                .formatted(digest("oncall"), digest("super")));
        STARTED.push(incidents);
        client = incidents.client();
        browser = new Browser(directory.resolve("browser"));
        STARTED.push(browser);
    }

    @AfterAll
    static void stop() throws Exception {
        while (!STARTED.isEmpty()) {
            STARTED.pop().close();
        }
    }

    @BeforeEach
    void signInAsWriter() throws InterruptedException {
        if (!isWriter) {
            browser.open(newLink("--write"));
            browser.awaitText("#access", "Can write");
            isWriter = true;
        }
    }

    @AfterEach
    void pageReportedNoErrors() {
        browser.evaluate("document.querySelector('dialog')?.close()");
        assertEquals(List.of(), browser.takeErrors());
    }

    private static String digest(String user) {
        return DigestScheme.identityOf("SHA1", (user + ":secret").getBytes(UTF_8));
    }

    private static String newLink(String... options) {
        var arguments =
                new ArrayList<>(
                        List.of(
                                "console",
                                "--config",
                                incidents.members().configFile(1).toString()));
        arguments.addAll(List.of(options));
        CommandRun run = CommandRun.of(arguments.toArray(String[]::new));
        assertEquals(0, run.code(), run.output());
        return run.output()
                .lines()
                .filter(line -> line.startsWith("http://"))
                .findFirst()
                .orElseThrow();
    }

    private static void go(String route) throws InterruptedException {
        browser.open(incidents.adminPort(1) + "/console/#/" + route);
        // The previous view stays on the screen until this one has loaded.
        browser.await(
                "the view " + route,
                () ->
                        browser.evaluate(
                                        "document.querySelector('main')?.dataset.route ==="
                                                + " location.hash")
                                .equals("true"));
    }

    /// Waits until member 1 has applied what the test's client wrote, which may use another member.
    private static void syncMemberOne() throws Exception {
        ZooKeeper local = TestClients.connect(incidents.members().clientPort(1));
        local.sync("/");
        local.close();
    }

    private static String read(String path) throws Exception {
        client.sync(path);
        return new String(client.getData(path, false, null), UTF_8);
    }

    private static void signOut() throws InterruptedException {
        isWriter = false;
        browser.evaluate("document.querySelector('[aria-label=\"Sign out\"]').click()");
        browser.awaitText("h1", "Sign in");
    }

    private static void signInAs(String user) throws InterruptedException {
        signOut();
        browser.type("[name=user]", user);
        browser.type("[name=password]", "secret" + Keys.ENTER);
        browser.awaitText("#access", "Can write");
    }

    @Test
    void sessionPageExplainsThePausedClient() throws Exception {
        try (Incident paused = incidents.pausedClient()) {
            go("sessions?state=expired");
            browser.click("main", paused.session());
            browser.awaitText(".conclusion", "The client paused, or its network failed");
            browser.awaitText("main", "expired the session", Incidents.EPHEMERAL);
        }
    }

    @Test
    void clientsPageNamesTheFloodingClient() throws Exception {
        try (Incident flood = incidents.flood()) {
            go("clients?last=10s");
            browser.awaitText(
                    ".findings", "Most of the load comes from session " + flood.session());
            browser.awaitText(
                    "tbody tr:first-child", "digest:indexer", "getData " + Incidents.FLOODED);
            browser.click(".tabs", "Paths");
            browser.awaitText("thead", "Mostly from");
            browser.awaitText("tbody tr:first-child", Incidents.FLOODED, flood.session());
        }
    }

    @Test
    void slowRequestsNameTheSlowDisk() throws Exception {
        try (Incident disk = incidents.slowDisk()) {
            go("clients?view=slow&last=15m");
            browser.awaitText(".findings", "The disk of member " + disk.member() + " is slow");
            browser.awaitText("tbody", "slow disk on member " + disk.member());
        }
    }

    @Test
    void locksPageNamesTheHolder() throws Exception {
        try (Incident lock = incidents.stuckLock()) {
            go("locks");
            browser.awaitText(
                    ".findings", Incidents.LOCK + " is held by session " + lock.session());
            browser.awaitText(".locks tbody", "holds digest:billing", "waits digest:reports");
            go("clients?view=watches");
            browser.awaitText("tbody", Incidents.LOCK, "digest:reports");
        }
    }

    @Test
    void overviewLeadsToTheGrowingSubtree() throws Exception {
        incidents.growingSubtree();
        go("overview");
        browser.awaitText(".findings", Incidents.GROWING + " has grown by");
        browser.await(
                "six charts",
                () ->
                        browser.evaluate("document.querySelectorAll('time-chart canvas').length")
                                .equals("6"));

        go("data?path=" + Incidents.GROWING);
        browser.awaitText(".pager", "100 of 3,000");
        browser.click(".pager", "Next page");
        browser.awaitText("tbody tr:first-child", "job-0000000100");
    }

    @Test
    void historyNamesWhoDeletedAndUndoKeepsTheSequenceCounter() throws Exception {
        incidents.accidentalDeleteAll().close();
        syncMemberOne();
        go("data?path=/shop");
        browser.awaitText("main", "Recently deleted", "orders", "digest:intern");
        browser.click(".heading", "History");
        browser.awaitText(
                ".changes > :first-child",
                "delete",
                Incidents.DELETED,
                "with 5 znodes below it",
                "digest:intern");

        browser.click(".changes > :first-child", "Undo");
        browser.awaitText("dialog", Incidents.DELETED + "/item-0000000004");
        client.sync("/");
        assertNull(client.exists(Incidents.DELETED, false), "a plan changes nothing");
        browser.click("dialog", "Apply 6 changes");
        browser.awaitText("dialog", "Undo complete");

        assertEquals("order 3", read(Incidents.DELETED + "/item-0000000003"));
        assertEquals(
                Incidents.DELETED + "/item-0000000005",
                client.create(
                        Incidents.DELETED + "/item-",
                        new byte[0],
                        OPEN_ACL_UNSAFE,
                        PERSISTENT_SEQUENTIAL));
    }

    @Test
    void undoWarnsOfAContainerAndKeepsItsEphemeralChild() throws Exception {
        client.create("/registry", new byte[1], OPEN_ACL_UNSAFE, PERSISTENT);
        client.delete("/registry", -1);
        client.create("/registry", new byte[0], OPEN_ACL_UNSAFE, CONTAINER);
        client.create("/registry/instance", new byte[0], OPEN_ACL_UNSAFE, EPHEMERAL);
        syncMemberOne();
        go("history?path=/registry");
        browser.awaitText(".changes > :nth-last-child(2)", "delete");
        browser.click(".changes > :nth-last-child(2)", "Undo");
        browser.awaitText("dialog", "from persistent to container", "Add --overwrite");
        browser.evaluate("document.querySelector('dialog [name=overwrite]').click()");
        browser.awaitText("dialog", "restore kind", "It is pinned");
        browser.click("dialog", "Apply 2 changes");
        browser.awaitText("dialog", "Undo complete");
        assertNotNull(client.exists("/registry/instance", false));

        browser.click("dialog", "Close");
        browser.awaitText(".changes > :first-child", "ACL");
        browser.click(".changes > :first-child", "/registry");
        browser.awaitText(".changes > :first-child", "@@ Kind @@", "-container", "+persistent");
    }

    @Test
    void editorCreatesChangesAndDeletesAndNeverOverwritesAnotherChange() throws Exception {
        go("data");
        browser.click(".heading", "New child");
        browser.type("dialog [name=child]", "edited");
        browser.type("dialog textarea", "größe=1");
        browser.click("dialog", "Create");
        browser.awaitText("#value", "größe=1");

        browser.click(".detail", "Edit");
        browser.type("dialog textarea", "mine");
        client.setData("/edited", "a=1\r\nb=2".getBytes(UTF_8), -1);
        browser.click("dialog", "Save");
        browser.awaitText("dialog [role=alert]", "version");
        browser.click("dialog", "Cancel");

        browser.awaitText("#value", "b=2");
        browser.click(".detail", "Edit");
        browser.type("dialog textarea", "a=1\nb=3");
        browser.click("dialog", "Save");
        browser.awaitText("#value", "b=3");
        assertEquals("a=1\r\nb=3", read("/edited"), "line endings are kept");

        browser.click(".heading", "History");
        browser.click(".changes > :first-child", "/edited");
        browser.awaitText(".diff .removed", "-b=2");
        browser.awaitText(".diff .added", "+b=3");

        client.create("/edited/child", new byte[0], OPEN_ACL_UNSAFE, PERSISTENT);
        syncMemberOne();
        go("data?path=/edited");
        browser.awaitText("tbody", "child");
        browser.click(".heading", "Delete");
        browser.awaitText("dialog button:disabled", "Delete");
        browser.type("dialog [name=confirmation]", "edited" + Keys.ENTER);
        browser.awaitText("#toast", "Deleted 2 znodes");
        client.sync("/");
        assertNull(client.exists("/edited", false));
    }

    @Test
    void markupInNamesValuesAndIdentitiesStaysText() throws Exception {
        String path = "/" + MARKUP + "&#?%\u202e";
        String value = "</pre><script>alert(2)</script>";
        ZooKeeper author = TestClients.connect(incidents.members().clientPort(1));
        author.addAuthInfo("digest", (MARKUP + ":secret").getBytes(UTF_8));
        author.create(path, value.getBytes(UTF_8), OPEN_ACL_UNSAFE, PERSISTENT);
        author.getData(path, true, null);

        go("data");
        browser.click("tbody", MARKUP);
        browser.awaitText("h1", MARKUP + "&#?%\\u202e");
        browser.awaitText("#value", value);
        browser.click(".tabs", "Watchers");
        browser.awaitText(".detail tbody", "digest:" + MARKUP);
        go("history?path=" + URLEncoder.encode(path, UTF_8));
        browser.awaitText(".changes", "/" + MARKUP, value, "digest:" + MARKUP);
        go("sessions");
        browser.awaitText("tbody", "digest:" + MARKUP);
        assertEquals(
                "0", browser.evaluate("document.querySelectorAll('main img, main script').length"));
        author.close();
    }

    @Test
    void valuesAreUnpackedAndFormattedWithoutRounding() throws Exception {
        var packed = new ByteArrayOutputStream();
        try (var out = new GZIPOutputStream(packed)) {
            out.write("{\"id\":9007199254740993,\"s\":\"a,b\"}".getBytes(UTF_8));
        }
        client.create("/packed", packed.toByteArray(), OPEN_ACL_UNSAFE, PERSISTENT);
        syncMemberOne();
        go("data?path=/packed");
        browser.awaitText("#value", "{ \"id\": 9007199254740993, \"s\": \"a,b\" }");
        browser.click(".segments", "Hex");
        browser.awaitText("#value", "0000 7b 22 69 64");
    }

    @Test
    void keyboardReachesEveryViewAndNoneOverflowsANarrowWindow() throws Exception {
        go("data?path=/");
        browser.awaitText("tbody", "zookeeper");
        browser.press("j" + Keys.ENTER);
        browser.await("the first child", () -> browser.url().matches(".*path=/.+"));

        browser.resize(500);
        for (String view : List.of("Overview", "Data", "History", "Clients", "Sessions", "Locks")) {
            browser.press("g" + Character.toLowerCase(view.charAt(0)));
            browser.awaitText("h1", view);
            assertEquals(
                    "false",
                    browser.evaluate("document.documentElement.scrollWidth > innerWidth"),
                    view);
        }
        browser.resize(1400);
    }

    @Test
    @Order(Integer.MAX_VALUE - 1)
    void eachCallerSeesWhatItMay() throws Exception {
        client.create("/public", "for everyone".getBytes(UTF_8), OPEN_ACL_UNSAFE, PERSISTENT);
        var onlyAlice =
                new ArrayList<>(
                        List.of(new ACL(ZooDefs.Perms.ALL, new Id("digest", digest("alice")))));
        client.create("/alice", "for alice".getBytes(UTF_8), onlyAlice, PERSISTENT);

        syncMemberOne();

        signInAs("alice");
        go("data?path=/alice");
        browser.awaitText("#value", "for alice");
        for (String denied : List.of("data?path=/public", "sessions")) {
            go(denied);
            browser.awaitText(".empty", "Permission denied");
            go("overview");
            browser.awaitText("main", "Quorum");
        }

        signInAs("oncall");
        go("data?path=/public");
        browser.awaitText("#value", "for everyone");
        go("data?path=/alice");
        browser.awaitText(".empty", "Permission denied");
        go("sessions");
        browser.awaitText("tbody", "connected");

        signInAs("super");
        go("data?path=/alice");
        browser.awaitText("#value", "for alice");
        assertEquals("0", browser.evaluate("sessionStorage.length"), "no password is stored");

        signOut();
        String link = newLink();
        browser.open(link);
        browser.awaitText("#access", "Read-only");
        assertFalse(browser.url().contains("permit"), browser.url());
        browser.reloadPage();
        browser.awaitText("h1", "Overview");
        String firstTab = browser.openTab();
        go("data?path=/alice");
        browser.awaitText("main button:disabled", "Edit", "Delete", "New child");
        browser.click(".topbar", "Read-only");
        browser.awaitText("dialog", "ensemble console --write");
        browser.closeTab(firstTab);

        signOut();
        browser.open(link);
        browser.awaitText("[role=alert]", "already been used");

        browser.open("http://rebound.example:" + incidents.adminPort(1).getPort() + "/v1/status");
        browser.awaitText("body", "unknown host name 'rebound.example'");
    }

    @Test
    @Order(Integer.MAX_VALUE)
    void overviewShowsLostMembersAndKeepsItsDataWithoutAConnection() throws Exception {
        go("overview");
        browser.awaitText(".tiles", "Healthy");
        int leader = incidents.members().awaitLeader();
        incidents.members().kill(leader == 1 ? 2 : leader);
        browser.awaitText("main", "Degraded", "2 of 3 in sync", "no reply");
        incidents.members().kill(1);
        browser.awaitText("main", "The member does not reply", "Quorum");
        assertTrue(browser.text(".topbar").contains("Not updating"));
    }
}
