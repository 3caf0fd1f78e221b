// The frame around every view: navigation, what the caller may do, and whether the data is live.
import { caller } from "./api.js";
import { Dialog } from "./dialog.js";
import * as format from "./format.js";
import { html, nothing } from "./html.js";
import { icon } from "./icons.js";
import { showShortcuts } from "./keyboard.js";
import { href, reload } from "./router.js";
import { callout, facts } from "./widgets.js";

const THEME_KEY = "ensemble.theme";
const root = document.documentElement;
root.dataset.theme = localStorage.getItem(THEME_KEY) ?? "system";

function switchTheme() {
    const isSystemDark = matchMedia("(prefers-color-scheme: dark)").matches;
    const opposite = isSystemDark ? "light" : "dark";
    root.dataset.theme = root.dataset.theme === opposite ? "system" : opposite;
    localStorage.setItem(THEME_KEY, root.dataset.theme);
    reload();
}

const SEES = {
    limited: "Znodes whose ACLs name you",
    known: "Znodes that the ACLs allow; clients and sessions",
    full: "Everything",
};

function showAccess() {
    const changes = caller.access === "full" ? "Every znode, and undo" : "What the ACLs allow";
    const body = html`${facts([
        ["Signed in as", caller.name],
        ["May see", SEES[caller.access]],
        ["May change", caller.mayWrite ? changes : "Nothing"],
    ])}
    ${caller.mayWrite ? "" : callout("info", format.sentence(caller.readOnlyReason))}`;
    new Dialog(() => ({
        title: caller.mayWrite ? "Your access" : "The console is read-only",
        body,
    })).open();
}

const iconButton = (name, label, onClick) =>
    html`<button class="plain" title=${label} aria-label=${label} @click=${onClick}>
        ${icon(name)}
    </button>`;

function liveIndicator({ isLive, isPaused, error, loadedMillis }) {
    if (!loadedMillis) return "";
    const [tone, text] = error
        ? ["error", "Not updating"]
        : isLive && !isPaused
          ? ["ok", "Live"]
          : ["", `As of ${format.clock(loadedMillis)}`];
    return html`<span class="live"><i class="dot ${tone}"></i>${text}</span>`;
}

export const shell = (state, content) =>
    html` <button class="skip" @click=${() => document.querySelector("main").focus()}>
            Skip to content
        </button>
        <aside class="sidebar">
            <a class="brand" href=${href("overview")}><img src="logo.svg" alt="" />Ensemble</a>
            <nav aria-label="Views">
                ${Object.entries(state.views).map(
                    ([name, view]) =>
                        html`<a
                            href=${href(name)}
                            aria-current=${name === state.name ? "page" : "false"}
                            >${icon(name)}<span>${view.title}</span></a
                        >`,
                )}
            </nav>
            <footer>
                ${
                    state.status?.myid
                        ? html`Served by member ${state.status.myid}<br />Version
                              ${state.status.version}`
                        : ""
                }
            </footer>
        </aside>
        <div class="page">
            <header class="topbar">
                <span class="host mono">${location.host}</span>
                ${liveIndicator(state)}
                ${
                    state.isLive
                        ? iconButton(
                              state.isPaused ? "play" : "pause",
                              state.isPaused ? "Resume updates" : "Pause updates",
                              state.togglePause,
                          )
                        : iconButton("refresh", "Refresh", reload)
                }
                <button id="access" class="pill" @click=${showAccess}>
                    ${icon(caller.mayWrite ? "edit" : "eye")}${caller.mayWrite ? "Can write" : "Read-only"}
                </button>
                ${iconButton("theme", "Switch between light and dark", switchTheme)}
                ${iconButton("keyboard", "Keyboard shortcuts", () => showShortcuts(state.views))}
                ${iconButton("exit", "Sign out", state.signOut)}
            </header>
            <main data-route=${state.hash ?? nothing} tabindex="-1" aria-busy=${state.isLoading}>
                ${content}
            </main>
        </div>`;
