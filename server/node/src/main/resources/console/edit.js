// The dialogs that create, change and delete znodes.
import { ApiError, post } from "./api.js";
import { Dialog, toast } from "./dialog.js";
import * as format from "./format.js";
import { html, nothing } from "./html.js";
import { href, navigate, reload } from "./router.js";
import { decodeText, fromBase64 } from "./value.js";
import { callout } from "./widgets.js";

export const MAX_EDIT_BYTES = 64 << 10;

const valueField = (label) =>
    html`<label class="field"
        >${label}<textarea name="value" rows="14" spellcheck="false"></textarea>
    </label>`;

/** Returns the text in Base64, since JSON's escapes could make it too long for a request. */
function encode(text) {
    const bytes = new TextEncoder().encode(text);
    if (bytes.length > MAX_EDIT_BYTES) {
        throw new ApiError(
            413,
            `the value has ${format.bytes(bytes.length)}; use 'ensemble cli' for more than 64 KiB`,
        );
    }
    return btoa(Array.from(bytes, (b) => String.fromCharCode(b)).join(""));
}

export function openCreate(parent) {
    const dialog = new Dialog(() => ({
        title: html`New znode in <span class="mono">${parent}</span>`,
        body: html`<label class="field"
                >Name<input
                    name="child"
                    required
                    pattern="[^\\/]+"
                    title="A name without a slash"
                    spellcheck="false"
                    autocomplete="off"
            /></label>
            ${valueField("Value")}
            <p class="muted">The znode is persistent and gets its parent's ACL.</p>`,
        submit: { label: "Create", action: create },
    }));
    async function create({ elements }) {
        const path = format.childPath(parent, elements.child.value);
        await post("tree:write", {
            operation: "create",
            path,
            base64: encode(elements.value.value),
        });
        dialog.close();
        toast(`Created ${path}`);
        navigate(href("data", { path }));
    }
    dialog.open();
}

export function openEdit({ path, stat, dataBase64 }) {
    const text = decodeText(fromBase64(dataBase64 ?? ""));
    // A textarea turns each line ending into LF. CRLF is put back; a mixture is edited in Base64.
    const isCrlf =
        text !== null && text.includes("\r") && !/[\r\n]/.test(text.replaceAll("\r\n", ""));
    const isText = text !== null && (isCrlf || !text.includes("\r"));
    const dialog = new Dialog(() => ({
        title: html`Edit <span class="mono">${path}</span>`,
        body: html`${valueField(isText ? "Value" : "Value in Base64")}
            <p class="muted">
                Saving fails if somebody else has changed the znode since version ${stat.version}.
            </p>`,
        submit: { label: "Save", action: save },
    }));
    async function save({
        elements: {
            value: { value },
        },
    }) {
        const base64 = isText
            ? encode(isCrlf ? value.replaceAll("\n", "\r\n") : value)
            : value.replace(/\s/g, "");
        // After a conflict, the page behind the dialog shows the other change.
        await post("tree:write", { operation: "set", path, version: stat.version, base64 }).finally(
            reload,
        );
        dialog.close();
        toast(`Saved ${path}`);
    }
    const editor = dialog.open().querySelector("textarea");
    editor.value = isText ? text : dataBase64;
    editor.setSelectionRange(0, 0);
}

export function openDelete({ path, stat, znodes, bytes }) {
    const recursive = stat.numChildren > 0;
    const name = format.lastName(path);
    const size = `${format.count(znodes, "znode")} with ${format.bytes(bytes)} of data`;
    let typed = "";
    const onInput = (event) => {
        typed = event.target.value;
        dialog.draw();
    };
    const dialog = new Dialog(() => ({
        title: html`Delete <span class="mono">${path}</span>`,
        body: html`${callout("warning", `This deletes ${size}. Clients see it at once.`)}
        ${
            recursive
                ? html`<label class="field"
                      ><span>Type <b class="mono">${name}</b> to confirm</span
                      ><input
                          name="confirmation"
                          autocomplete="off"
                          spellcheck="false"
                          @input=${onInput}
                  /></label>`
                : nothing
        }`,
        submit: {
            label: "Delete",
            isDanger: true,
            isDisabled: recursive && typed !== name,
            action: remove,
        },
    }));
    async function remove() {
        let result,
            deleted = 0;
        do {
            result = await post("tree:write", {
                operation: "delete",
                path,
                version: stat.version,
                recursive,
            });
            deleted += result.applied;
        } while (!result.done && dialog.isOpen);
        dialog.close();
        toast(
            `${result.done ? "Deleted" : "Stopped after deleting"} ${format.count(deleted, "znode")}`,
        );
        navigate(href("data", { path: format.parentPath(path) }));
    }
    dialog.open();
}
