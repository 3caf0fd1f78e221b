// Keyboard shortcuts. They are off while a field has the focus or a dialog is open.
import { Dialog } from "./dialog.js";
import { html } from "./html.js";
import { href, navigate, reload } from "./router.js";

/** Moves the focus to the first link or button of the next or previous row. */
function focusRow(step) {
    const rows = [...document.querySelectorAll("main [data-row]")].filter((row) =>
        row.querySelector("a, button"),
    );
    const current = rows.findIndex((row) => row.contains(document.activeElement));
    rows[Math.max(0, Math.min(rows.length - 1, current + step))]
        ?.querySelector("a, button")
        .focus();
}

const SHORTCUTS = {
    j: ["Next row; Enter opens it", () => focusRow(1)],
    k: ["Previous row", () => focusRow(-1)],
    u: ["Up one level", () => document.querySelector("a[rel=up]")?.click()],
    "/": [
        "Search, or go to a path",
        () => document.querySelector("main input[type=search]")?.select(),
    ],
    r: ["Refresh", reload],
};

export function showShortcuts(views) {
    const rows = [
        ...Object.values(views).map(({ title }) => [
            ["g", title[0].toLowerCase()],
            `Go to ${title}`,
        ]),
        ...Object.entries(SHORTCUTS).map(([key, [text]]) => [[key], text]),
        [["?"], "Show this list"],
    ];
    const body = html`<dl class="shortcuts">
        ${rows.map(
            ([keys, text]) =>
                html`<div>
                    <dt>${keys.map((k) => html`<kbd>${k}</kbd>`)}</dt>
                    <dd>${text}</dd>
                </div>`,
        )}
    </dl>`;
    new Dialog(() => ({ title: "Keyboard shortcuts", body })).open();
}

export function installShortcuts(views) {
    let previousKey = null;
    addEventListener("keydown", (event) => {
        if (
            event.ctrlKey ||
            event.metaKey ||
            event.altKey ||
            document.querySelector("dialog[open]")
        )
            return;
        if (event.target.matches?.("input:not([type=checkbox]), textarea, select")) {
            if (event.key === "Escape") event.target.blur();
            return;
        }
        const view =
            previousKey === "g" && Object.keys(views).find((name) => name[0] === event.key);
        previousKey = event.key;
        if (view) {
            navigate(href(view));
        } else if (event.key === "?") {
            showShortcuts(views);
        } else if (Object.hasOwn(SHORTCUTS, event.key)) {
            SHORTCUTS[event.key][1]();
        } else {
            return;
        }
        event.preventDefault();
    });
}
