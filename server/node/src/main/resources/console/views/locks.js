// Locks and elections: who holds them, and who waits.
import { get } from "../api.js";
import * as format from "../format.js";
import { html, nothing } from "../html.js";
import { href, hrefWith, navigate } from "../router.js";
import * as ui from "../widgets.js";
import { stateBadge } from "./sessions.js";

const TONES = { holds: "ok", waits: "warning" };

function lockCard({ path, recipe, holders, waiters, entries }, nowMillis) {
    const client = ({ session }) =>
        session?.id ? ui.clientName({ ...session, session: session.id }) : ui.muted("hidden");
    // The prefix that Curator adds to survive a lost connection means nothing to a user.
    const znode = ({ name }) =>
        html`<a
            class="mono"
            title=${name}
            href=${href("data", { path: format.childPath(path, name) })}
            >${name.replace(/^_c_[0-9a-f-]{36}-/, "…")}</a
        >`;
    const columns = [
        ui.column("State", (e) => ui.badge(e.state, TONES[e.state])),
        ui.column("Client", client),
        ui.column("Znode", znode),
        ui.column("Session", ({ session }) => (session?.state ? stateBadge(session) : "–")),
        ui.column(
            "Queued",
            (e) => ui.time(e.createdMillis, format.ago(e.createdMillis, nowMillis)),
            "number",
        ),
        ui.column("Last heard", (e) => format.ago(e.session?.lastHeardMillis, nowMillis), "number"),
    ];
    const hidden = holders + waiters - entries.length;
    const more = html`<p class="note muted">And ${format.number(hidden)} more.</p>`;
    return ui.card(
        html`${ui.pathLink(path)} <small>looks like: ${recipe}</small>`,
        html`${ui.table(columns, entries)}${hidden > 0 ? more : nothing}`,
        waiters
            ? ui.badge(`${format.number(waiters)} waiting`, "warning")
            : ui.muted("nobody waits"),
    );
}

function render(data, { path = "/", all, after }) {
    const showAll = (checked) => navigate(hrefWith({ all: checked }));
    const tools = html`${ui.checkbox("All ephemeral znodes", all === "true", showAll)}
    ${ui.pathField(path, (typed) => hrefWith({ path: typed }))}`;
    const empty = ui.emptyState(
        "locks",
        "No locks",
        `Nobody holds a lock or leads an election at or below ${path}. ` +
            "Locks are recognized by the znode names of Curator, kazoo and go-zookeeper.",
    );
    return html`${ui.heading("Locks", "Locks and elections, the most contended first.", tools)}
        ${ui.missingMembers(data)} ${ui.findings(data)}
        ${
            data.complete
                ? nothing
                : ui.callout(
                      "info",
                      "The time limit ended the scan. Enter a path to search a smaller part of the tree.",
                  )
        }
        <div class="stack locks">
            ${
                data.locks.length
                    ? data.locks.map((lock) => lockCard(lock, data.timeMillis))
                    : html`<div class="card">${empty}</div>`
            }
        </div>
        ${data.next || after ? ui.pager(data.next) : nothing}`;
}

export default {
    title: "Locks",
    refreshMillis: () => 5000,
    load: ({ path, all, after }) => get("locks", { path, all, after }),
    render,
};
