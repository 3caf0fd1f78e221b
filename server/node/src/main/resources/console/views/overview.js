// The overview: what needs attention, the members, and their last 15 minutes.
import { get, seesClients } from "../api.js";
import { memberDot } from "../chart.js";
import * as format from "../format.js";
import { html, nothing } from "../html.js";
import { href } from "../router.js";
import {
    badge,
    card,
    column,
    emptyState,
    eventList,
    findings,
    heading,
    numberColumn,
    table,
} from "../widgets.js";

const CHARTS = [
    ["Reads per second", "readsPerSecond", format.compact],
    ["Writes per second", "writesPerSecond", format.compact],
    ["Request latency, p99", "p99Millis", format.duration],
    ["Disk sync time", "syncMillis", format.duration],
    ["Connected clients", "clients", format.compact],
];
// All members have the same znodes, so one line is enough.
const ZNODES_CHART = ["Znodes", "znodes", format.compact];

const tile = (label, value, detail, target, tone = "") =>
    html` <a class="card tile ${tone}" href=${target ?? nothing}
        ><span>${label}</span><strong>${value}</strong><small>${detail}</small></a
    >`;

function quorumTile({ leader, voters, votersInSync, mayFail, members }) {
    if (!leader) return tile("Quorum", "No leader", "requests are waiting", null, "error");
    const isPartitioned = members.some(({ warnings }) =>
        warnings.some((text) => /^member \d+ cannot reach member \d+$/.test(text)),
    );
    const margin = isPartitioned ? "network partitioned" : `${mayFail || "none"} may fail`;
    const detail = `${votersInSync} of ${voters} in sync, ${margin}`;
    const isHealthy = votersInSync === voters && !isPartitioned;
    return tile(
        "Quorum",
        isHealthy ? "Healthy" : "Degraded",
        detail,
        null,
        isHealthy ? "ok" : "warning",
    );
}

function tiles(data) {
    const values = (field) => data.members.map((member) => member[field] ?? 0);
    const sum = (field) => Math.round(values(field).reduce((a, b) => a + b, 0));
    const [reads, writes] = [sum("readsPerSecond"), sum("writesPerSecond")];
    return html`<div class="tiles">
        ${quorumTile(data)}
        ${tile(
            "Requests per second",
            format.number(reads + writes),
            `${format.compact(reads)} reads, ${format.compact(writes)} writes`,
            href("clients"),
        )}
        ${tile(
            "Latency, p99",
            format.duration(Math.max(0, ...values("p99Millis"))),
            "on the slowest member",
            href("clients", { view: "slow" }),
        )}
        ${tile("Znodes", format.number(data.znodes), `${format.bytes(data.dataBytes)} of data`, href("data"))}
        ${tile(
            "Sessions",
            format.number(data.sessions),
            format.count(data.ephemerals, "ephemeral znode"),
            href("sessions"),
        )}
    </div>`;
}

function memberState({ reason, serving, inSync }) {
    if (reason) return badge(`no reply: ${reason}`, "error");
    return !serving
        ? badge("not serving", "error")
        : inSync
          ? badge("in sync", "ok")
          : badge("catching up", "warning");
}

function membersCard({ members, missing }) {
    const rows = [...members, ...missing.map(({ member, reason }) => ({ myid: member, reason }))];
    const columns = [
        column("Member", (m) => html`${memberDot(m.myid)} <b>${m.myid}</b>`, "nowrap"),
        column("Role", (m) => (m.role === "leader" ? badge("leader", "info") : (m.role ?? "–"))),
        column("State", memberState),
        numberColumn("Lag", "lag"),
        numberColumn("Clients", "clients"),
        numberColumn("Watches", "watches"),
        numberColumn("Reads/s", "readsPerSecond"),
        numberColumn("Writes/s", "writesPerSecond"),
        numberColumn("p99", "p99Millis", format.duration),
        numberColumn("Uptime", "uptimeMillis", format.duration),
        column("Version", (m) => m.version ?? "–", "number"),
    ];
    // Members often have the same warning, which is shown once.
    const warned = Map.groupBy(
        members.flatMap((m) => m.warnings.map((text) => [text, m.myid])),
        ([text]) => text,
    );
    const warnings = [...warned].map(
        ([text, pairs]) =>
            html`<p class="note">
                ${badge(`member ${pairs.map(([, myid]) => myid).join(", ")}`, "warning")}
                ${format.sentence(text)}
            </p>`,
    );
    return card(
        "Members",
        html`${table(
            columns,
            rows.sort((a, b) => a.myid - b.myid),
        )}${warnings}`,
    );
}

function chartCard(members, [title, field, formatter]) {
    const lines = members.map(({ myid, series }) => ({
        myid,
        times: series.timeMillis,
        values: series[field],
    }));
    const legend =
        members.length === 1
            ? nothing
            : members.map(
                  ({ myid }) => html`<small class="nowrap">${memberDot(myid)} ${myid}</small>`,
              );
    return card(
        title,
        html`<time-chart
            role="img"
            aria-label="${title} of each member"
            .format=${formatter}
            .lines=${lines}
        ></time-chart>`,
        legend,
    );
}

function render(data) {
    const events = data.events.length
        ? eventList(data.events.slice(0, 20))
        : emptyState(
              "ok",
              "Nothing to report",
              "Elections, stalls and expired sessions appear here.",
          );
    return html` ${heading("Overview", "All members, and their last 15 minutes.")} ${tiles(data)}
        ${findings(data)}
        <div class="charts">
            ${CHARTS.map((chart) =>
                chartCard(data.members, chart),
            )}${chartCard(data.members.slice(0, 1), ZNODES_CHART)}
        </div>
        ${membersCard(data)} ${seesClients() ? card("Recent events", events) : nothing}`;
}

export default {
    title: "Overview",
    refreshMillis: () => 2000,
    load: () => get("overview"),
    render,
};
