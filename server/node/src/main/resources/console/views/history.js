// The history of a subtree: who changed what, differences between two times, and undo.
import { get, orError } from "../api.js";
import * as format from "../format.js";
import { html, nothing } from "../html.js";
import { href, hrefWith, navigate } from "../router.js";
import { undoButton } from "../undo.js";
import { differenceView, diffLines, kindBadge, valueText } from "../value.js";
import * as ui from "../widgets.js";

const TABS = { changes: "Changes", compare: "Compare with now" };
const OPERATIONS = {
    create: ["create", "ok"],
    set: ["set", "info"],
    setAcl: ["set ACL", "warning"],
    delete: ["delete", "error"],
};
const DIFFERENCES = { created: "ok", changed: "info", deleted: "error" };
const VIA = { edit: "in the console", undo: "by an undo", server: "by the server" };

/** Shows who made a change. Anyone can choose a digest name, so it is marked. */
export function author({ session, address, identities, via }) {
    const isUnverified = via === "client" && identities[0]?.startsWith("digest:");
    const name = identities.join(", ") || address || session;
    const details = [identities.length && address, isUnverified && "name unverified", VIA[via]]
        .filter(Boolean)
        .join(" · ");
    if (!name) return ui.muted(details || "hidden");
    return html`${session ? html`<a href=${href("sessions", { session })}>${name}</a>` : name}<small
            >${details}</small
        >`;
}

/**
 * Folds the deletes of a `deleteall` into one entry. Its root is deleted last, so in a list with
 * the newest change first it precedes the same session's deletes below it.
 */
function foldDeletes(changes) {
    const entries = [];
    for (const change of changes) {
        const isDelete = change.operation === "delete";
        const overlapping = entries.filter(
            (e) =>
                e.operation === "delete" &&
                (format.isAtOrBelow(change.path, e.path) ||
                    format.isAtOrBelow(e.path, change.path)),
        );
        const root = overlapping.findLast(
            (e) =>
                e.path !== change.path &&
                format.isAtOrBelow(change.path, e.path) &&
                e.who.session === change.who.session &&
                e.below.at(-1).timeMillis - change.timeMillis < 2000,
        );
        if (isDelete && root) {
            root.below.push(change);
        } else {
            entries.push({ ...change, below: [change], isLastDelete: overlapping.length === 0 });
        }
    }
    return entries;
}

function undoOf(entry, isFirstPage) {
    const { operation, path, previousZxid, before, after } = entry;
    if ((before ?? after)?.kind === "ephemeral") return nothing;
    if (operation === "delete") {
        // The server knows where a deleteall began, even if that is beyond this page.
        return undoButton("Undo", {
            path,
            to: isFirstPage && entry.isLastDelete ? "last-delete" : entry.below.at(-1).previousZxid,
        });
    }
    return undoButton("Undo", {
        path,
        to: previousZxid,
        overwrite: operation !== "create",
        prune: operation === "create",
    });
}

function summary({ operation, before, after, below }, hasMore) {
    if (below.length > 1)
        return `with ${hasMore ? "at least " : ""}${format.count(below.length - 1, "znode")} below it`;
    if (operation === "setAcl") return after?.acl?.join(", ") ?? "";
    return valueText((after ?? before)?.value).slice(0, 200);
}

function details(entry, difference) {
    if (entry.below.length > 1) {
        return diffLines(
            entry.below.map(
                (c) =>
                    `-${c.path}  ${valueText(c.before?.value).slice(0, 80).replace(/\s+/g, " ")}`,
            ),
        );
    }
    if (!difference) return html`<p class="note muted">Loading…</p>`;
    // Without line differences, the values that came with the change are shown.
    return differenceView(difference.differences?.[0] ?? entry);
}

const keyOf = (change) => change.zxid + change.path;

function changeList({ page, difference }, params) {
    const row = (entry) => {
        const isOpen = keyOf(entry) === params.open;
        const target = hrefWith({ open: isOpen ? null : keyOf(entry), after: params.after });
        return html`<li data-row class=${isOpen ? "open" : ""}>
            <div class="change">
                <div>${ui.time(entry.timeMillis)}<small class="mono">${entry.zxid}</small></div>
                <div>${ui.badge(...OPERATIONS[entry.operation])}</div>
                <a class="subject" href=${target} aria-expanded=${isOpen}>
                    <span class="mono">${entry.path}</span>
                    ${kindBadge((entry.after ?? entry.before)?.kind ?? "persistent")}
                    <small
                        >${summary(entry, page.next && entry.below.at(-1) === page.changes.at(-1))}</small
                    >
                </a>
                <div>${author(entry.who)}</div>
                <div class="actions">${undoOf(entry, !params.after)}</div>
            </div>
            ${isOpen ? details(entry, difference) : nothing}
        </li>`;
    };
    return page.changes.length
        ? html`<ol class="changes">
              ${foldDeletes(page.changes).map(row)}
          </ol>`
        : ui.emptyState(
              "history",
              "No changes",
              page.next
                  ? "None in the most recent part of the history. The next page looks further back."
                  : "Nothing has changed here since the history began.",
          );
}

function differenceList({ page }) {
    const item = (difference) =>
        html`<li data-row>
            <p class="note">
                ${ui.badge(difference.change, DIFFERENCES[difference.change])}
                ${ui.pathLink(difference.path)}
            </p>
            ${differenceView(difference)}
        </li>`;
    return page.differences.length
        ? html`<ol class="changes">
              ${page.differences.map(item)}
          </ol>`
        : ui.emptyState("ok", "No differences", "These znodes are now as they were then.");
}

function reach({ member, begin }) {
    const start = begin.timeMillis ? format.clock(begin.timeMillis) : `zxid ${begin.zxid}`;
    return `The history of member ${member} begins at ${start}.`;
}

function render(data, params) {
    const { path = "/", at = "10m" } = params;
    const { page, isComparison } = data;
    const tools = html`<div class="toolbar">
        ${ui.pathField(path, (typed) => hrefWith({ path: typed, open: null }))}
        ${
            isComparison
                ? ui.searchField(
                      "A zxid, time or age",
                      at,
                      (typed) => hrefWith({ at: typed }),
                      "history",
                  )
                : nothing
        }
        ${ui.checkbox("Include descendants", params.recursive !== "false", (recursive) =>
            navigate(hrefWith({ recursive })),
        )}
        <div class="actions">
            <a class="button" href=${href("data", { path })}>Browse</a>
            ${undoButton("Undo to a time…", { path, to: isComparison && page.at ? page.at : "10m" })}
        </div>
    </div>`;
    const list = () =>
        html`${isComparison ? differenceList(data) : changeList(data, params)}${ui.pager(page.next, reach(page))}`;
    return html`${ui.heading("History", "Who changed a znode, when, and what it held before.")}
        <section class="card">
            ${ui.tabs("tab", TABS)}${tools}${page.error ? ui.errorState(page.error) : list()}
        </section>`;
}

export default {
    title: "History",
    async load({ path = "/", recursive = "true", at = "10m", after: cursor }, previous) {
        const isComparison = ui.chosen("tab", TABS) === "compare";
        const key = JSON.stringify([isComparison, path, recursive, at, cursor]);
        // Opening a change must not move the list.
        if (previous?.key === key) return previous;
        const request = isComparison
            ? get("diff", { path, recursive, at, cursor })
            : get("history", { path, recursive, cursor, limit: 200, valueBytes: 256 });
        return { key, isComparison, page: await orError(request) };
    },
    async loadExtras({ open }, { page }) {
        const change = page.changes?.find((each) => keyOf(each) === open);
        if (!change) return {};
        const { path, previousZxid: at, zxid: to } = change;
        return {
            difference: await orError(
                get("diff", { path, at, to, recursive: false, valueBytes: 65536 }),
            ),
        };
    },
    render,
};
