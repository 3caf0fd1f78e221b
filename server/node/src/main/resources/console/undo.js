// The dialog that shows the plan of an undo, and applies it once it is approved.
import { caller, post } from "./api.js";
import { Dialog, toast } from "./dialog.js";
import * as format from "./format.js";
import { html, nothing } from "./html.js";
import { icon } from "./icons.js";
import { reload } from "./router.js";
import { badge, callout, column, facts, table } from "./widgets.js";

const MAX_ROWS = 200;
const ACTIONS = {
    create: ["create", "ok"],
    overwrite: ["overwrite", "warning"],
    kind: ["restore kind", "warning"],
    delete: ["delete", "error"],
    counter: ["restore counter", "info"],
};

const stepCount = ({ counts }) => counts.create + counts.overwrite + counts.delete + counts.counter;

function keptNote({ kept }) {
    const parts = [
        kept.changed && format.count(kept.changed, "changed znode"),
        kept.newer && format.count(kept.newer, "newer znode"),
        kept.ephemeral && `${format.count(kept.ephemeral, "ephemeral znode")} (never restored)`,
    ].filter(Boolean);
    return parts.length
        ? html`<p class="muted">Left as they are: ${parts.join(", ")}.</p>`
        : nothing;
}

function planView(plan) {
    const steps = table(
        [
            column("Action", (s) => badge(...ACTIONS[s.action])),
            column("Znode", (s) => s.path, "mono wide"),
            column("Size", (s) => format.bytes(s.size), "number"),
        ],
        plan.steps,
    );
    const obstacle = plan.blocked ?? caller.readOnlyReason;
    return html` ${facts([
        ["State of", `${format.clock(plan.toTimeMillis)} (zxid ${plan.to})`],
        ["Create", format.number(plan.counts.create)],
        ["Overwrite", format.number(plan.counts.overwrite)],
        ["Delete", format.number(plan.counts.delete)],
        ["Data", format.bytes(plan.counts.bytes)],
    ])}
    ${
        stepCount(plan) === 0
            ? callout("info", "There is nothing to undo with these options.")
            : html`<div class="card steps">${steps}</div>`
    }
    ${plan.moreSteps ? html`<p class="muted">And ${format.count(plan.moreSteps, "more step")}.</p>` : nothing}
    ${keptNote(plan)} ${(plan.warnings ?? []).map((text) => callout("warning", `${text}.`))}
    ${obstacle ? callout("info", `You cannot approve this plan: ${obstacle}.`) : nothing}`;
}

function resultView({ done, applied, skippedCount, skipped }) {
    const text = `${format.count(applied, "change")} applied, ${format.number(skippedCount)} skipped.`;
    return html`${callout(done && !skippedCount ? "ok" : "info", `${done ? "Undo complete" : "So far"}: ${text}`)}
    ${
        skipped.length
            ? html`<div class="card steps">
                  ${table([column("Skipped", (s) => s.path, "mono wide"), column("Reason", (s) => s.reason)], skipped)}
              </div>`
            : nothing
    }`;
}

/** Returns the whole plan. The server counts a large plan in parts; the first has its id. */
async function fetchPlan(request, isWanted) {
    const plan = await post("tree:undo", request);
    while (plan.next && isWanted()) {
        const part = await post("tree:undo", { ...request, to: plan.to, cursor: plan.next });
        for (const group of ["counts", "kept"]) {
            Object.entries(part[group]).forEach(([name, n]) => (plan[group][name] += n));
        }
        plan.steps = [...plan.steps, ...part.steps].slice(0, MAX_ROWS);
        Object.assign(plan, {
            next: part.next,
            blocked: part.blocked,
            warnings: plan.warnings?.length ? plan.warnings : part.warnings,
            moreSteps: stepCount(plan) - plan.steps.length,
        });
    }
    return plan;
}

/** Opens the dialog for `{path, to, overwrite, prune}`, the request of /v1/tree:undo. */
export function openUndo(initial) {
    const request = { overwrite: false, prune: false, ...initial };
    let plan = null;
    let result = null;

    const change = (changes) => {
        Object.assign(request, changes);
        plan = result = null;
        dialog.run(async () => (plan = await fetchPlan(request, () => dialog.isOpen)));
    };
    const option = (name, label) =>
        html`<label class="inline">
            <input
                type="checkbox"
                name=${name}
                .checked=${request[name]}
                @change=${(e) => change({ [name]: e.target.checked })}
            />${label}
        </label>`;
    // Enter in the field only plans. It must never approve a plan that nobody has read.
    const onKey = (event) => {
        if (event.key !== "Enter") return;
        event.preventDefault();
        event.target.blur();
    };
    const options = () =>
        html`<fieldset ?disabled=${dialog.isBusy} @keydown=${onKey}>
            <label class="field">
                <span
                    >Go back to
                    <span class="muted"
                        >a zxid, a time such as 2026-01-02T14:03:00Z, an age such as 10m, or
                        last-delete</span
                    ></span
                >
                <input
                    name="to"
                    class="mono"
                    spellcheck="false"
                    .value=${request.to}
                    @change=${(e) => change({ to: e.target.value.trim() })}
                />
            </label>
            ${option("overwrite", "Also reset changed values, ACLs and kinds")}
            ${option("prune", "Also delete znodes created since")}
        </fieldset>`;

    async function approve() {
        const approval = { ...request, to: plan.to, approve: plan.plan };
        result = { done: false, applied: 0, skippedCount: 0, skipped: [] };
        try {
            let cursor;
            while (!result.done && dialog.isOpen) {
                const step = await post("tree:undo", { ...approval, cursor });
                cursor = step.next;
                result.done = step.done;
                result.applied += step.applied;
                result.skippedCount += step.skippedCount;
                result.skipped = [...result.skipped, ...step.skipped].slice(0, MAX_ROWS);
                dialog.draw();
            }
            if (!dialog.isOpen)
                toast(
                    `Undo ${result.done ? "complete" : "stopped"} after ${format.count(result.applied, "change")}`,
                );
        } finally {
            reload();
        }
    }

    const dialog = new Dialog(() => ({
        title: html`Undo changes in <span class="mono">${request.path}</span>`,
        body: html`${result?.done ? nothing : options()}
        ${
            result
                ? resultView(result)
                : plan
                  ? planView(plan)
                  : dialog.isBusy
                    ? html`<p class="muted">Reading the history…</p>`
                    : nothing
        }`,
        submit: result?.done
            ? undefined
            : {
                  label: plan ? `Apply ${format.count(stepCount(plan), "change")}` : "Apply",
                  isDisabled: !plan || stepCount(plan) === 0 || !!plan.blocked || !caller.mayWrite,
                  action: approve,
              },
    }));
    dialog.open();
    change({});
}

/** A button that opens a plan. Read-only callers with full access may look at plans too. */
export const undoButton = (label, request) =>
    caller.access === "full"
        ? html`<button @click=${() => openUndo(request)}>${icon("undo")}${label}</button>`
        : nothing;
