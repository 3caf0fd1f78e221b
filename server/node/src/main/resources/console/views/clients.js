// Who causes the load: clients, paths, watches and slow requests of all members.
import { get } from "../api.js";
import * as format from "../format.js";
import { html, nothing } from "../html.js";
import * as ui from "../widgets.js";

const VIEWS = { clients: "Clients", paths: "Paths", watches: "Watches", slow: "Slow requests" };
const PERIODS = { "1m": "1 minute", "10s": "10 seconds", "5m": "5 minutes", "15m": "15 minutes" };
const SECONDS = { "10s": 10, "1m": 60, "5m": 300, "15m": 900 };
const GROUPS = { session: "Session", address: "Address", identity: "Identity" };
const SORTS = { requests: "Requests", bytes: "Bytes", writes: "Writes", watches: "Watches" };
const PHASES = { queuedMillis: "queued", replicationMillis: "replication", replyMillis: "reply" };

const perSecond = (n) => `${format.bytes(n)}/s`;
const clientColumn = (title, field = "client") =>
    ui.column(title, (row) => (row[field] ? ui.clientName(row[field]) : "–"), "nowrap");
const memberColumn = ui.column(
    "Member",
    (row) => row.client.member || "several",
    "number optional",
);
const requestsColumn = ui.column(
    "Requests/s",
    (row) => ui.bar(row.sharePercent / 100, format.number(row.requestsPerSecond)),
    "number",
);
const idle = () =>
    ui.emptyState("clients", "No requests", "No client has sent a request in this period.");

function clientsTab({ clients }) {
    const columns = [
        clientColumn("Client"),
        memberColumn,
        requestsColumn,
        ui.numberColumn("Writes/s", "writesPerSecond"),
        ui.numberColumn("Errors/s", "errorsPerSecond"),
        ui.numberColumn("Sent", "bytesOutPerSecond", perSecond),
        ui.numberColumn("Watches", "watches"),
        ui.column(
            "Throttled",
            (c) =>
                c.heldPercent >= 1 ? ui.badge(`${format.number(c.heldPercent)} %`, "warning") : "–",
            "number",
        ),
        ui.column("Mostly", (c) => c.mostly ?? "–", "mono mostly"),
    ];
    return clients.length ? ui.table(columns, clients) : idle();
}

function pathsTab({ paths }) {
    const columns = [
        ui.column("Path", (p) => ui.pathLink(p.path, true), "wide"),
        ui.column("Operation", (p) => ui.badge(p.operation)),
        requestsColumn,
        ui.numberColumn("Sent", "bytesOutPerSecond", perSecond),
        clientColumn("Mostly from", "mostly"),
    ];
    return paths.length
        ? html`${ui.table(columns, paths)}
              <p class="note muted">
                  Paths are sampled. A * stands for a sequence number or a UUID.
              </p>`
        : idle();
}

function watchesTab({ watches, paths, clients, complete }) {
    if (!watches) return ui.emptyState("eye", "No watches", "No client is waiting for a change.");
    const share = ui.column(
        "Watches",
        (row) => ui.bar(row.watches / watches, format.number(row.watches)),
        "number",
    );
    return html`<div class="halves">
            ${ui.table([ui.column("Path", (p) => ui.pathLink(p.path, true), "wide"), share], paths)}
            ${ui.table([clientColumn("Client"), memberColumn, share], clients)}
        </div>
        <p class="note muted">
            ${format.number(watches)} in all${complete ? "" : "; the time limit ended the scan"}.
        </p>`;
}

/** Names the longest phase of a request, above a bar of all phases. */
function phases(request) {
    const all = Object.entries(PHASES).map(([field, name]) => ({ name, millis: request[field] }));
    const longest = all.reduce((a, b) => (b.millis > a.millis ? b : a));
    const title = all.map(({ name, millis }) => `${name}: ${format.duration(millis)}`).join(", ");
    const parts = all.map(
        ({ name, millis }) => html`<b class=${name} .style=${`flex-grow: ${millis}`}></b>`,
    );
    return html`<small>${longest.name}</small><span class="phases" title=${title}>${parts}</span>`;
}

function slowTab({ requests, slowRequests }) {
    if (!requests.length)
        return ui.emptyState(
            "ok",
            "No slow requests",
            "Every request in this period took less than 100 ms.",
        );
    const columns = [
        ui.column("Time", (r) => ui.time(r.timeMillis), "nowrap"),
        ui.column(
            "Request",
            (r) =>
                html`${r.operation}
                ${
                    r.path ? ui.pathLink(r.path, true) : nothing
                }${r.count > 1 ? html`<small>and ${format.number(r.count - 1)} more of this client</small>` : nothing}`,
        ),
        clientColumn("Client"),
        ui.numberColumn("Took", "totalMillis", format.duration),
        ui.column("Spent in", phases),
        ui.column("Cause", (r) => r.cause ?? "–"),
    ];
    return html`${ui.table(columns, requests)}
        <footer class="pager">
            <span>${format.count(slowRequests, "request")} took more than 100 ms.</span>
            <span class="actions"
                >${Object.values(PHASES).map((name) => html`<span><i class="dot ${name}"></i> ${name}</span>`)}</span
            >
        </footer>`;
}

function render(data) {
    const tab = { clients: clientsTab, paths: pathsTab, watches: watchesTab, slow: slowTab }[
        data.view
    ];
    const tools = html`<div class="toolbar">
        ${ui.select("Last", "last", PERIODS)}
        ${data.view === "clients" ? ui.select("Group by", "by", GROUPS) : nothing}
        ${data.view === "slow" ? nothing : ui.select("Sort by", "sort", SORTS)}
    </div>`;
    return html`${ui.heading("Clients", "Who causes the load, on all members.")}
        ${ui.missingMembers(data)} ${ui.findings(data)}
        <section class="card">
            ${ui.tabs("view", VIEWS)}${data.view === "watches" ? nothing : tools}${tab(data)}
        </section>
        ${data.stalls?.length ? ui.card("Stalls of members", ui.eventList(data.stalls)) : nothing}`;
}

export default {
    title: "Clients",
    // Watches are counted on demand, which costs more than reading counters.
    refreshMillis: ({ view }) => (view === "watches" ? 10_000 : 2000),
    load: () =>
        get("top", {
            view: ui.chosen("view", VIEWS),
            seconds: SECONDS[ui.chosen("last", PERIODS)],
            by: ui.chosen("by", GROUPS),
            sort: ui.chosen("sort", SORTS),
        }),
    render,
};
