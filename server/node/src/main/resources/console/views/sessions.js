// Open and past sessions, and why a session was closed or expired.
import { get } from "../api.js";
import * as format from "../format.js";
import { html, nothing } from "../html.js";
import { href } from "../router.js";
import * as ui from "../widgets.js";

const STATES = { open: "Open", expired: "Expired", ended: "All ended" };
const STATE_TONES = { connected: "ok", disconnected: "warning", expired: "error" };
const CAUSE_TONES = { connected: "ok", closedByClient: "info", unknown: "info" };

export const stateBadge = ({ state }) => ui.badge(state, STATE_TONES[state]);

const address = ({ address, port }) =>
    !address
        ? "–"
        : !port
          ? address
          : address.includes(":")
            ? `[${address}]:${port}`
            : `${address}:${port}`;

function listView({ sessions, total, next, state, ...data }, { filter }) {
    const columns = [
        ui.column("Session", (s) => ui.sessionLink(s.id)),
        ui.column("State", stateBadge),
        ui.column(
            "Client",
            (s) => (s.identity ? html`${s.identity}<small>${address(s)}</small>` : address(s)),
            "wide",
        ),
        ui.column("Member", (s) => s.member || "–", "number"),
        ui.numberColumn("Timeout", "timeoutMillis", format.duration),
        ui.numberColumn("Ephemerals", "ephemerals"),
        ...(state === "open"
            ? [
                  ui.numberColumn("Watches", "watches"),
                  ui.numberColumn("Last heard", "lastHeardMillis", format.ago),
              ]
            : [
                  ui.column("Ended", (s) => ui.time(s.endedMillis), "number"),
                  ui.column(
                      "",
                      (s) =>
                          html`<a class="button" href=${href("sessions", { session: s.id })}
                              >Why?</a
                          >`,
                      "number",
                  ),
              ]),
    ];
    const empty = filter
        ? ui.emptyState(
              "search",
              "No match",
              `No session has “${filter}” in its id, address or identity.`,
          )
        : ui.emptyState(
              "sessions",
              `No ${state} sessions`,
              state === "open"
                  ? "No client is connected."
                  : "Members remember ended sessions until they restart.",
          );
    return html`${ui.heading("Sessions", "Open a session to see what happened to it, and why.")}
        ${ui.missingMembers(data)}
        <section class="card">
            ${ui.tabs("state", STATES)}
            <div class="toolbar">${ui.filterField("Id, address or identity")}</div>
            ${sessions.length ? ui.table(columns, sessions) : empty}
            ${ui.pager(next, format.count(total, "open session"))}
        </section>`;
}

function explanation({ session, ephemerals, timeline, cause, conclusion }) {
    const steps = timeline.map(
        (step) =>
            html`<li>
                ${ui.time(step.timeMillis, format.clock(step.timeMillis, 1))}
                <p>${format.sentence(step.text)}</p>
                ${step.member ? ui.muted(`member ${step.member}`) : nothing}
            </li>`,
    );
    const details = ui.facts([
        ["State", stateBadge(session)],
        ["Address", address(session)],
        ["Identity", session.identity ?? "–"],
        ["Member", session.member || "–"],
        ["Timeout", format.duration(session.timeoutMillis)],
        ["Last heard", ui.time(session.lastHeardMillis)],
        ["Last request", session.lastOperation ?? "–"],
        ["Watches", format.number(session.watches)],
        ["Pending requests", format.number(session.pendingRequests)],
    ]);
    const ephemeralRows = ui.table([ui.column("Path", (path) => ui.pathLink(path))], ephemerals);
    return html`<div class="conclusion">
            ${ui.callout(CAUSE_TONES[cause] ?? "warning", conclusion)}
        </div>
        <div class="split">
            <div class="stack">
                ${ui.card(
                    "Timeline",
                    html`<ol class="timeline">
                        ${steps}
                    </ol>`,
                )}
                ${
                    ephemerals.length
                        ? ui.card(
                              session.endedMillis
                                  ? "Ephemeral znodes that were deleted"
                                  : "Ephemeral znodes",
                              ephemeralRows,
                          )
                        : nothing
                }
            </div>
            ${ui.card("Details", details)}
        </div>`;
}

function whyView(data, { session }) {
    const title = html`<span class="crumbs"
        ><a rel="up" href=${href("sessions")}>Sessions</a><i>/</i><span>${session}</span></span
    >`;
    const unknown = ui.emptyState(
        "search",
        "No record of this session",
        `The members' records begin at ${format.clock(data.recordsSinceMillis)}. A restart clears them.`,
    );
    return html`${ui.heading(title, "What each member saw of this session.")}
    ${ui.missingMembers(data)}
    ${data.sessions.length ? data.sessions.map(explanation) : html`<div class="card">${unknown}</div>`}`;
}

export default {
    title: "Sessions",
    refreshMillis: () => 5000,
    async load({ session, filter, after }) {
        const state = ui.chosen("state", STATES);
        return session
            ? get("why", { session })
            : { ...(await get("sessions", { state, filter, after })), state };
    },
    render: (data, params) => (params.session ? whyView : listView)(data, params),
};
