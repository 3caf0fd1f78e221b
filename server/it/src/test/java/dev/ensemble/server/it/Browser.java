package dev.ensemble.server.it;

import dev.ensemble.server.testkit.Await;
import dev.ensemble.server.testkit.Programs;

import org.openqa.selenium.By;
import org.openqa.selenium.Dimension;
import org.openqa.selenium.WebDriverException;
import org.openqa.selenium.WebElement;
import org.openqa.selenium.WindowType;
import org.openqa.selenium.chrome.ChromeDriver;
import org.openqa.selenium.chrome.ChromeDriverService;
import org.openqa.selenium.chrome.ChromeOptions;
import org.openqa.selenium.interactions.Actions;
import org.openqa.selenium.logging.LogEntry;
import org.openqa.selenium.logging.LogType;
import org.openqa.selenium.remote.http.ClientConfig;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/// A headless Chromium from the `PATH`. Every action waits until the page is ready for it.
final class Browser implements AutoCloseable {
    /// Set by CI, where a missing browser must fail the tests instead of skipping them.
    private static final String REQUIRED_VARIABLE = "ENSEMBLE_REQUIRE_BROWSER";

    private static final Duration PATIENCE =
            Duration.ofSeconds(Long.getLong("ensemble.browserSeconds", 180));

    private final ChromeDriver driver;

    /// @param profile a new directory for the browser's files
    Browser(Path profile) {
        var options =
                new ChromeOptions()
                        .setBinary(Programs.find("chromium").orElseThrow().toFile())
                        .addArguments(
                                "--headless",
                                "--user-data-dir=" + profile,
                                "--window-size=1400,1000",
                                // The sandbox cannot start as root or in most containers, and the
                                // browser opens only the pages of this test.
                                "--no-sandbox",
                                "--disable-gpu",
                                "--disable-dev-shm-usage",
                                "--disable-background-networking",
                                "--disable-component-update",
                                "--no-proxy-server",
                                "--host-resolver-rules=MAP rebound.example 127.0.0.1, MAP *"
                                        + " ~NOTFOUND, EXCLUDE 127.0.0.1");
        options.setCapability("goog:loggingPrefs", Map.of(LogType.BROWSER, "WARNING"));
        // With both paths given, Selenium downloads nothing.
        var service =
                new ChromeDriverService.Builder()
                        .usingDriverExecutable(Programs.find("chromedriver").orElseThrow().toFile())
                        .withTimeout(PATIENCE)
                        .build();
        driver =
                new ChromeDriver(
                        service, options, ClientConfig.defaultConfig().readTimeout(PATIENCE));
    }

    /// Skips the test if there is no browser.
    static void assumeInstalled() {
        Programs.assumeInstalled(
                REQUIRED_VARIABLE, "chromium chromium-driver", "chromium", "chromedriver");
    }

    void open(String url) {
        driver.get(url);
    }

    String url() {
        return String.valueOf(driver.getCurrentUrl());
    }

    void reloadPage() {
        driver.navigate().refresh();
    }

    /// Continues in a new tab, and returns the name of the previous one.
    String openTab() {
        String previous = driver.getWindowHandle();
        driver.switchTo().newWindow(WindowType.TAB);
        return previous;
    }

    void closeTab(String next) {
        driver.close();
        driver.switchTo().window(next);
    }

    void resize(int width) {
        driver.manage().window().setSize(new Dimension(width, 1000));
    }

    /// Returns the value of a JavaScript expression as text.
    String evaluate(String expression) {
        return String.valueOf(driver.executeScript("return " + expression));
    }

    /// Returns the visible text of all elements that match a CSS selector, with each run of
    /// whitespace collapsed to one space.
    String text(String selector) {
        Object text =
                driver.executeScript(
                        "return [...document.querySelectorAll(arguments[0])].map(e =>"
                                + " e.innerText).join(' ')",
                        selector);
        return String.valueOf(text).replaceAll("\\s+", " ");
    }

    /// Waits until the elements that match a CSS selector show all of these texts.
    void awaitText(String selector, String... parts) throws InterruptedException {
        await(
                selector + " with " + List.of(parts),
                () -> Stream.of(parts).allMatch(text(selector)::contains));
    }

    /// Clicks the first enabled button or link with this label inside the elements of a selector.
    void click(String selector, String label) throws InterruptedException {
        await(
                "'" + label + "' to click in " + selector,
                () -> {
                    for (WebElement each :
                            driver.findElements(
                                    By.cssSelector(
                                            ":is(" + selector + ") :is(a, button:enabled)"))) {
                        if (each.getText().startsWith(label)) {
                            each.click();
                            return true;
                        }
                    }
                    return false;
                });
    }

    /// Replaces the text of a field.
    void type(String selector, String text) throws InterruptedException {
        await(
                "the field " + selector,
                () -> {
                    WebElement field = driver.findElement(By.cssSelector(selector));
                    field.clear();
                    field.sendKeys(text);
                    return true;
                });
    }

    void press(CharSequence keys) {
        new Actions(driver).sendKeys(keys).perform();
    }

    /// Waits for a condition. An element that is missing, covered or replaced counts as not yet.
    void await(String what, Await.Condition condition) throws InterruptedException {
        Await.until(
                what,
                () -> {
                    boolean holds;
                    try {
                        holds = condition.holds();
                    } catch (WebDriverException _) {
                        holds = false;
                    }
                    Thread.sleep(holds ? 0 : 150); // Each check costs the browser a layout.
                    return holds;
                },
                PATIENCE.toSeconds(),
                () -> url() + " shows: " + text("body") + "\nErrors: " + takeErrors());
    }

    /// Returns the script errors and policy violations since the last call, and files of the page
    /// that failed to load. Requests for data that a member rejected are no fault of the page.
    List<String> takeErrors() {
        return driver.manage().logs().get(LogType.BROWSER).getAll().stream()
                .map(LogEntry::getMessage)
                .filter(message ->
                        !message.matches(
                                "\\S+/(v1/\\S+|favicon.ico) - Failed to load resource: .*"))
                .toList();
    }

    @Override
    public void close() {
        driver.quit();
    }
}
