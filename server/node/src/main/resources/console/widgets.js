// The building blocks that views share.
import { caller } from "./api.js";
import * as format from "./format.js";
import { html, nothing } from "./html.js";
import { icon } from "./icons.js";
import { currentRoute, href, hrefWith, navigate } from "./router.js";

export const heading = (title, description, actions = nothing) =>
    html` <header class="heading">
        <div>
            <h1>${title}</h1>
            <p>${description}</p>
        </div>
        <div class="actions">${actions}</div>
    </header>`;

export const card = (title, body, aside = nothing) =>
    html` <section class="card">
        <header>
            <h2>${title}</h2>
            <div class="actions">${aside}</div>
        </header>
        ${body}
    </section>`;

export const badge = (text, tone = "") => html`<span class="badge ${tone}">${text}</span>`;

export const muted = (text) => html`<span class="muted">${text}</span>`;

/** A message whose tone is ok, info, warning or error. */
export const callout = (tone, text, actions = nothing) =>
    html` <div class="callout ${tone}">
        ${icon(tone)}
        <p>${text}</p>
        <div class="actions">${actions}</div>
    </div>`;

export const emptyState = (iconName, title, text, actions = nothing) =>
    html` <div class="empty">
        ${icon(iconName)}
        <h3>${title}</h3>
        <p>${text}</p>
        <div class="actions">${actions}</div>
    </div>`;

const ERROR_TITLES = {
    0: "No connection to the member",
    400: "Invalid request",
    403: "Permission denied",
    404: "Not found",
    410: "Not in the history",
    429: "The member is busy",
    503: "Temporarily unavailable",
};

export const errorState = (error, actions) =>
    emptyState(
        error.status === 403 ? "locks" : "error",
        ERROR_TITLES[error.status] ?? "The request failed",
        format.sentence(error.message),
        actions,
    );

/** A table. Each column is `{title, cell(row), class}`; the class `number` aligns to the right. */
export const table = (columns, rows) =>
    html` <div class="table-scroll">
        <table>
            <thead>
                <tr>
                    ${columns.map((c) => html`<th scope="col" class=${c.class ?? ""}>${c.title}</th>`)}
                </tr>
            </thead>
            <tbody>
                ${rows.map(
                    (row) =>
                        html`<tr data-row>
                            ${columns.map((c) => html`<td class=${c.class ?? ""}>${c.cell(row)}</td>`)}
                        </tr>`,
                )}
            </tbody>
        </table>
    </div>`;

export const column = (title, cell, className) => ({ title, cell, class: className });

export const numberColumn = (title, field, formatter = format.number) =>
    column(title, (row) => formatter(row[field]), "number");

/** A figure beside a bar that shows its share, from 0 to 1. */
export const bar = (share, text) =>
    html` <span class="bar"
        ><span>${text}</span><i><b .style=${`width: ${Math.min(share || 0, 1) * 100}%`}></b></i
    ></span>`;

/** Pairs of a label and a value. */
export const facts = (pairs) =>
    html`<dl class="facts">
        ${pairs.map(
            ([label, value]) =>
                html`<div>
                    <dt>${label}</dt>
                    <dd>${value}</dd>
                </div>`,
        )}
    </dl>`;

/** Returns the value of a parameter if it is a key of `options`, and else the first key. */
export function chosen(parameter, options) {
    const value = currentRoute().params[parameter];
    return Object.hasOwn(options, value) ? value : Object.keys(options)[0];
}

/** Links that set a parameter to one of the keys of `options`. */
export const tabs = (parameter, options, className = "tabs") =>
    html` <nav class=${className} aria-label=${parameter}>
        ${Object.entries(options).map(
            ([value, label]) =>
                html`<a
                    href=${hrefWith({ [parameter]: value })}
                    aria-current=${value === chosen(parameter, options)}
                    >${label}</a
                >`,
        )}
    </nav>`;

export const select = (label, parameter, options) =>
    html` <label class="inline">
        ${label}
        <select @change=${(e) => navigate(hrefWith({ [parameter]: e.target.value }))}>
            ${Object.entries(options).map(
                ([value, text]) =>
                    html`<option value=${value} .selected=${value === chosen(parameter, options)}>
                        ${text}
                    </option>`,
            )}
        </select>
    </label>`;

export const checkbox = (label, isChecked, onChange) =>
    html` <label class="inline"
        ><input
            type="checkbox"
            .checked=${isChecked}
            @change=${(e) => onChange(e.target.checked)}
        />${label}</label
    >`;

/** A text field that opens the link `target(text)` on Enter, or when it is emptied. */
export function searchField(label, value, target, iconName = "search") {
    const go = (event) => navigate(target(event.target.value));
    return html`<label class="search">
        ${icon(iconName)}
        <input
            type="search"
            aria-label=${label}
            placeholder=${label}
            spellcheck="false"
            .value=${value ?? ""}
            @keydown=${(e) => e.key === "Enter" && go(e)}
            @input=${(e) => value && !e.target.value && iconName === "search" && go(e)}
        />
    </label>`;
}

export const filterField = (label) =>
    searchField(label, currentRoute().params.filter, (filter) => hrefWith({ filter }));

export const pathField = (path, target) =>
    searchField("Go to path", path, (text) => target(format.typedPath(text)), "data");

/** The footer of a paged list. `next` is the cursor of the following page, or null. */
export function pager(next, summary = nothing) {
    const isFirst = !currentRoute().params.after;
    return html`<footer class="pager">
        <span>${summary}</span>
        <div class="actions">
            ${isFirst ? nothing : html`<a class="button" href=${hrefWith({})}>First page</a>`}
            ${
                next
                    ? html`<a class="button" href=${hrefWith({ after: next })}
                          >Next page ${icon("next")}</a
                      >`
                    : nothing
            }
        </div>
    </footer>`;
}

/** A button that changes data. It is disabled for a read-only caller; the tooltip explains why. */
export const writeButton = (iconName, label, onClick, className = "") =>
    html` <button
        class=${className}
        ?disabled=${!caller.mayWrite}
        title=${caller.mayWrite ? nothing : format.sentence(caller.readOnlyReason)}
        @click=${onClick}
    >
        ${icon(iconName)}${label}
    </button>`;

export const time = (millis, text = format.clock(millis)) =>
    millis ? html`<time title=${new Date(millis).toISOString()}>${text}</time>` : text;

/** A link to a znode. For a pattern with `*` it leads to the znode above the first wildcard. */
export function pathLink(path, isPattern = false) {
    if (path == null) return muted("hidden");
    const target = isPattern ? path.replace(/\/[^/]*\*.*/, "") : path;
    return html`<a class="mono" href=${href("data", { path: target })}>${path}</a>`;
}

export const sessionLink = (session) =>
    session
        ? html`<a class="mono nowrap" href=${href("sessions", { session })}>${session}</a>`
        : "–";

/** Names a client by its identity and address, with a link to its session. */
export function clientName({ session, address, identity }) {
    const name = identity ?? address;
    if (!name && !session) return muted("all other clients");
    const target = session
        ? href("sessions", { session })
        : href("sessions", { filter: address ?? identity });
    const details = [identity && address, name && session].filter(Boolean).join(" · ");
    return html`<a href=${target}>${name ?? session}</a
        >${details ? html`<small>${details}</small>` : nothing}`;
}

/** Lists the members that are missing from a reply. */
export const missingMembers = ({ missing = [] }) =>
    missing.map(({ member, reason }) =>
        callout(
            "warning",
            `Member ${member} did not reply (${reason}), so its figures are missing.`,
        ),
    );

function findingLinks({ kind, session, path }) {
    const link = (label, target) => html`<a class="button" href=${target}>${label}</a>`;
    const here = currentRoute();
    switch (kind) {
        case "slowDisk":
        case "stall":
            return here.params.view === "slow"
                ? nothing
                : link("Slow requests", href("clients", { view: "slow", last: "15m" }));
        case "flood":
            return here.name === "clients" ? nothing : link("Top clients", href("clients"));
        case "lock":
            return here.name === "locks" ? nothing : link("Lock", href("locks", { path }));
        case "shrink":
            return link("History", href("history", { path }));
        case "growth":
            return link("Browse", href("data", { path, sort: "znodes" }));
        default:
            return session ? link("Why", href("sessions", { session })) : nothing;
    }
}

/** Emphasizes the znode, session or member that a finding is about. */
function findingText({ text, path, session, member }) {
    const subject = [path, session, `member ${member}`]
        .filter((each) => each && text.includes(each))
        .sort((a, b) => text.indexOf(a) - text.indexOf(b))[0];
    const start = text.indexOf(subject);
    return subject
        ? html`${text.slice(0, start)}<b>${subject}</b>${text.slice(start + subject.length)}`
        : text;
}

/** The server's conclusions about what is wrong, each with a link to the evidence. */
export const findings = ({ findings = [] }) =>
    findings.length === 0
        ? nothing
        : html`<section class="findings" aria-label="Needs attention">
              ${findings.map((finding) => callout("warning", findingText(finding), findingLinks(finding)))}
          </section>`;

const EVENT_TONES = { leader: "info", started: "info", noLeader: "error" };

export const eventList = (events) =>
    html` <ol class="timeline">
        ${events.map(
            (event) =>
                html`<li class=${EVENT_TONES[event.kind] ?? "warning"} data-row>
                    ${time(event.startMillis)}
                    <p>
                        ${format.sentence(event.text)}
                        ${
                            event.session
                                ? html`<a href=${href("sessions", { session: event.session })}
                                      >Why?</a
                                  >`
                                : nothing
                        }
                    </p>
                    ${muted(`member ${event.member}`)}
                </li>`,
        )}
    </ol>`;
