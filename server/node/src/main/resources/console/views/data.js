// The data browser: the children of a znode beside its value, stat, ACL and watchers.
import { get, orError, seesClients } from "../api.js";
import { MAX_EDIT_BYTES, openCreate, openDelete, openEdit } from "../edit.js";
import * as format from "../format.js";
import { html, nothing } from "../html.js";
import { icon } from "../icons.js";
import { href } from "../router.js";
import { undoButton } from "../undo.js";
import { decodeValue, download, kindBadge } from "../value.js";
import * as ui from "../widgets.js";
import { author } from "./history.js";

const SORTS = {
    name: "Name",
    znodes: "Znodes",
    bytes: "Size",
    modified: "Last change",
    sequence: "Sequence number",
};
const PERMISSIONS = { c: "create", d: "delete", r: "read", w: "write", a: "admin" };

const tabLabels = () => ({
    value: "Value",
    stat: "Stat",
    acl: "ACL",
    ...(seesClients() ? { watchers: "Watchers" } : {}),
});

function breadcrumbs(path, sort) {
    const names = path.split("/").filter(Boolean);
    const crumb = (label, depth) =>
        depth === names.length
            ? html`<span>${label}</span>`
            : html`<a
                  rel=${depth === names.length - 1 ? "up" : nothing}
                  href=${href("data", { path: "/" + names.slice(0, depth).join("/"), sort })}
                  >${label}</a
              >`;
    return html`<span class="crumbs"
        >${crumb("Data", 0)}${names.map((name, i) => html`<i>/</i>${crumb(name, i + 1)}`)}</span
    >`;
}

function childrenCard(tree, { path = "/", sort, filter }) {
    if (tree.error) return ui.card("Children", ui.errorState(tree.error));
    const name = (child) =>
        html`<span class="name">
            ${icon(!child.readable ? "locks" : child.children ? "folder" : "file")}
            <a href=${href("data", { path: child.path, sort })}>${child.name}</a
            >${kindBadge(child.kind)}
            ${
                child.znodesChange
                    ? html`<span title="Znodes in the last 15 minutes"
                          >${ui.badge(format.signed(child.znodesChange), "warning")}</span
                      >`
                    : nothing
            }
        </span>`;
    const ifReadable = (cell) => (child) => (child.readable ? cell(child) : "–");
    const columns = [
        ui.column("Name", name, "wide"),
        ui.column(
            "Znodes",
            ifReadable((c) => format.number(c.znodes)),
            "number",
        ),
        ui.column(
            "Size",
            ifReadable((c) => ui.bar(c.bytes / tree.znode.bytes, format.bytes(c.bytes))),
            "number",
        ),
        ui.column(
            "Changed",
            ifReadable((c) =>
                ui.time(c.modifiedMillis, format.ago(c.modifiedMillis, tree.timeMillis)),
            ),
            "number muted optional",
        ),
    ];
    const cutOff = tree.complete ? "" : "; the time limit ended the scan";
    const summary = `${format.number(tree.children.length)} of ${format.number(tree.matching)}${cutOff}`;
    const empty = filter
        ? ui.emptyState("search", "No match", `No child of ${path} has “${filter}” in its name.`)
        : ui.emptyState("folder", "No children", "This znode is a leaf of the tree.");
    const tools =
        tree.matching > 1 || filter
            ? html`${ui.filterField("Filter by name")}${ui.select("Sort by", "sort", SORTS)}`
            : nothing;
    return ui.card(
        "Children",
        tree.children.length
            ? html`${ui.table(columns, tree.children)}${ui.pager(tree.next, summary)}`
            : empty,
        tools,
    );
}

function deletedCard(deleted) {
    if (!deleted?.changes?.length) return nothing;
    const columns = [
        ui.column(
            "Name",
            (c) =>
                html`<a class="deleted" href=${href("history", { path: c.path })}
                    >${format.lastName(c.path)}</a
                >`,
            "wide",
        ),
        ui.column("Deleted by", (c) => author(c.who)),
        ui.column("When", (c) => ui.time(c.timeMillis), "number optional"),
        ui.column("", (c) => undoButton("Undo", { path: c.path, to: "last-delete" }), "number"),
    ];
    return ui.card("Recently deleted", ui.table(columns, deleted.changes));
}

function valueTab({ znode, value }) {
    const labels = Object.fromEntries(
        Object.entries(value.forms).map(([name, form]) => [name, form.label]),
    );
    const form = value.forms[ui.chosen("as", labels)];
    const edit = ui.writeButton("edit", "Edit", () => openEdit(znode));
    if (value.stored.length === 0)
        return ui.emptyState("file", "No value", "This znode holds no data.", edit);
    return html`<div class="toolbar">
            ${ui.tabs("as", labels, "segments")}
            ${value.isGzip ? ui.badge("unpacked from gzip") : nothing}
            <div class="actions">
                ${
                    znode.truncated
                        ? nothing
                        : html`<button
                              @click=${() => download(format.lastName(znode.path), value.stored)}
                          >
                              ${icon("download")}Download
                          </button>`
                }
                ${value.stored.length > MAX_EDIT_BYTES ? ui.muted("too large to edit here") : edit}
            </div>
        </div>
        <pre id="value" class="code ${form === value.forms.hex ? "hex" : ""}" tabindex="0">
${form.text}</pre>
        ${
            form.isCut || znode.truncated
                ? html`<p class="note muted">
                      Only the beginning of ${format.bytes(znode.stat.dataLength)} is shown.
                  </p>`
                : nothing
        }`;
}

const statTab = ({ znode: { stat, kind, ttlMillis } }) =>
    ui.facts([
        ["Created", html`${ui.time(stat.ctime)} <small class="mono">czxid ${stat.czxid}</small>`],
        [
            "Value changed",
            html`${ui.time(stat.mtime)} <small class="mono">mzxid ${stat.mzxid}</small>`,
        ],
        ["Children changed", html`<span class="mono">pzxid ${stat.pzxid}</span>`],
        ["Version", stat.version],
        ["Children's version", stat.cversion],
        ["ACL version", stat.aversion],
        ["Value size", format.bytes(stat.dataLength)],
        ["Children", format.number(stat.numChildren)],
        ["Kind", ttlMillis ? `TTL of ${format.duration(ttlMillis)}` : kind],
        ...(stat.ephemeralOwner ? [["Owner", ui.sessionLink(stat.ephemeralOwner)]] : []),
    ]);

const aclTab = ({ znode: { acl } }) =>
    ui.table(
        [
            ui.column("Scheme", (e) => e.scheme),
            ui.column("Identity", (e) => e.id, "mono"),
            ui.column("Permissions", (e) =>
                [...e.permissions].map((letter) => html`${ui.badge(PERMISSIONS[letter])} `),
            ),
        ],
        acl,
    );

function watchersTab({ watchers }) {
    if (watchers.error) return ui.errorState(watchers.error);
    const columns = [
        ui.column("Client", (w) => ui.clientName(w.client)),
        ui.column("Watch", (w) => w.kinds.map((kind) => html`${ui.badge(kind)} `)),
        ui.column("On", (w) => ui.pathLink(w.path)),
    ];
    return html`${ui.missingMembers(watchers)}${
        watchers.total
            ? html`${ui.table(columns, watchers.watchers)}
                  <p class="note muted">${format.count(watchers.total, "watcher")}</p>`
            : ui.emptyState("eye", "No watchers", "No client is notified when this znode changes.")
    }`;
}

function detailCard(data) {
    const tab = { value: valueTab, stat: statTab, acl: aclTab, watchers: watchersTab }[data.tab];
    return html`<section class="card detail">
        ${ui.tabs("tab", tabLabels())}${data.znode.error ? ui.errorState(data.znode.error) : tab(data)}
    </section>`;
}

function render(data, params) {
    const { path = "/", sort } = params;
    const { tree, znode } = data;
    const historyLink = html`<a class="button" href=${href("history", { path })}
        >${icon("history")}History</a
    >`;
    const goTo = ui.pathField("", (typed) => href("data", { path: typed, sort }));
    if (tree.error && znode.error) {
        const problem =
            znode.error.status === 404
                ? ui.emptyState(
                      "search",
                      "This znode does not exist",
                      "If it was deleted, the history shows who did it and can bring it back.",
                      html`${historyLink}${undoButton("Undo the last delete", { path, to: "last-delete" })}`,
                  )
                : ui.errorState(
                      znode.error,
                      html`<span class="muted"
                          >Enter a path that you may read in the field above.</span
                      >`,
                  );
        return html`${ui.heading(breadcrumbs(path, sort), "", goTo)}
            <div class="card">${problem}</div>`;
    }
    const summary = znode.error
        ? ""
        : html`${format.count(znode.znodes, "znode")}, ${format.bytes(znode.bytes)} of data
          ${kindBadge(znode.kind)}`;
    const actions = html`${goTo}${historyLink}
    ${znode.kind === "ephemeral" ? nothing : ui.writeButton("plus", "New child", () => openCreate(path))}
    ${
        path === "/" || znode.error
            ? nothing
            : ui.writeButton("trash", "Delete", () => openDelete(znode), "danger")
    }`;
    const isLeaf = znode.stat?.numChildren === 0;
    return html`${ui.heading(breadcrumbs(path, sort), summary, actions)} ${ui.findings(tree)}
        <div class="split ${isLeaf ? "leaf" : ""}">
            <div class="stack">
                ${isLeaf ? nothing : childrenCard(tree, params)}${deletedCard(data.deleted)}
            </div>
            ${detailCard(data)}
        </div>`;
}

/** Shows the failure of one path inside the view, so that the user can navigate to another. */
const orPathError = async (request) => {
    const result = await orError(request);
    if (result.error && ![400, 403, 404].includes(result.error.status)) throw result.error;
    return result;
};

export default {
    title: "Data",
    refreshMillis: () => 10_000,
    async load({ path = "/", filter, after }) {
        const tab = ui.chosen("tab", tabLabels());
        const [tree, znode, watchers] = await Promise.all([
            orPathError(
                get("tree", { path, sort: ui.chosen("sort", SORTS), filter, after, limit: 100 }),
            ),
            orPathError(get("znode", { path })),
            tab === "watchers" && orError(get("watchers", { path })),
        ]);
        return { tree, znode, watchers, tab, value: await decodeValue(znode.dataBase64) };
    },
    loadExtras: async ({ path = "/" }) => ({
        deleted: await orError(get("history/deleted", { path, limit: 5 })),
    }),
    render,
};
