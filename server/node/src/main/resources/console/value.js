// Shows the data of a znode as text, formatted JSON or a hex dump, and differences between values.
import * as format from "./format.js";
import { html, nothing } from "./html.js";
import { badge, muted } from "./widgets.js";

const MAX_UNPACKED_BYTES = 4 << 20;
const MAX_SHOWN_CHARS = 256 << 10;
const MAX_HEX_BYTES = 16 << 10;

export const fromBase64 = (text) => Uint8Array.from(atob(text), (c) => c.charCodeAt(0));

/** Returns the bytes as a string, or null if they are not UTF-8 text. */
export function decodeText(bytes) {
    try {
        const text = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes);
        return text.includes("\0") ? null : text;
    } catch {
        return null;
    }
}

/** Returns decompressed gzip data, or null if the bytes are not gzip or the result is too large. */
async function gunzip(bytes) {
    if (bytes[0] !== 0x1f || bytes[1] !== 0x8b) return null;
    const reader = new Blob([bytes])
        .stream()
        .pipeThrough(new DecompressionStream("gzip"))
        .getReader();
    const chunks = [];
    try {
        for (let size = 0; size <= MAX_UNPACKED_BYTES; size += chunks.at(-1).length) {
            const { done, value } = await reader.read();
            if (done) return new Uint8Array(await new Blob(chunks).arrayBuffer());
            chunks.push(value);
        }
        await reader.cancel();
    } catch {
        // Corrupt data is shown as it is stored.
    }
    return null;
}

/** Indents JSON by its tokens. JSON.stringify would round 64-bit numbers and drop duplicate keys. */
function indentJson(text) {
    try {
        if (!(JSON.parse(text) instanceof Object)) return null;
    } catch {
        return null;
    }
    let depth = 0;
    const newline = () => "\n" + "  ".repeat(Math.min(depth, 40));
    return text.replace(/"(?:[^"\\]|\\.)*"|[{[]\s*[}\]]|[{}[\],:]|\s+/g, (token) => {
        if (token === "{" || token === "[") return (depth++, token + newline());
        if (token === "}" || token === "]") return (depth--, newline() + token);
        return { ",": "," + newline(), ":": ": " }[token] ?? token.trim();
    });
}

function hexDump(bytes) {
    const hex = (n, digits) => n.toString(16).padStart(digits, "0");
    const lines = [];
    for (let offset = 0; offset < bytes.length; offset += 16) {
        const row = [...bytes.subarray(offset, offset + 16)];
        const chars = row.map((b) => (b >= 32 && b < 127 ? String.fromCharCode(b) : "."));
        lines.push(
            `${hex(offset, 4)}  ${row
                .map((b) => hex(b, 2))
                .join(" ")
                .padEnd(47)}  ${chars.join("")}`,
        );
    }
    return lines.join("\n");
}

/** Returns `{stored, isGzip, forms}`. `forms` has `{label, text, isCut}` by name, the best first. */
export async function decodeValue(base64) {
    const stored = fromBase64(base64 ?? "");
    const unpacked = await gunzip(stored);
    const bytes = unpacked ?? stored;
    const text = decodeText(bytes);
    const json = text && text.length <= MAX_SHOWN_CHARS && indentJson(text);
    const form = (label, all) => ({
        label,
        text: all.slice(0, MAX_SHOWN_CHARS),
        isCut: all.length > MAX_SHOWN_CHARS,
    });
    const forms = {
        ...(json ? { json: form("JSON", json) } : {}),
        ...(text === null ? {} : { text: form("Text", text) }),
        hex: {
            label: "Hex",
            text: hexDump(bytes.subarray(0, MAX_HEX_BYTES)),
            isCut: bytes.length > MAX_HEX_BYTES,
        },
    };
    return { stored, isGzip: unpacked !== null, forms };
}

export function download(name, bytes) {
    const link = document.createElement("a");
    link.href = URL.createObjectURL(new Blob([bytes], { type: "application/octet-stream" }));
    link.download = name;
    link.click();
    URL.revokeObjectURL(link.href);
}

/** Describes a value of the history API in a few words, or by its text. */
export function valueText(value) {
    if (!value?.size) return "(empty)";
    return value.text == null
        ? `(${format.bytes(value.size)} of binary data)`
        : value.text + (value.truncated ? "…" : "");
}

const LINE_CLASSES = { "+": "added", "-": "removed", "@": "hunk" };

/** Shows lines in the colors of a unified diff. */
export const diffLines = (lines) =>
    html`<div class="diff" tabindex="0">
        ${lines.map((line) => html`<pre class=${LINE_CLASSES[line[0]] ?? ""}>${line}</pre>`)}
    </div>`;

/** Shows one entry of /v1/diff. */
export function differenceView({ before, after, lines }) {
    const whole = (sign, znode) =>
        znode
            ? valueText(znode.value)
                  .split("\n")
                  .map((line) => sign + line)
            : [];
    const isSameValue =
        before &&
        after &&
        JSON.stringify(before.value) === JSON.stringify(after.value) &&
        !after.value?.truncated;
    const shown = lines?.length
        ? lines
        : isSameValue
          ? []
          : [...whole("-", before), ...whole("+", after)];
    const isAclChanged = before?.acl && after?.acl && before.acl.join() !== after.acl.join();
    const aclLines = isAclChanged
        ? ["@@ ACL @@", ...before.acl.map((e) => "-" + e), ...after.acl.map((e) => "+" + e)]
        : [];
    const kind = (znode) => (znode.ttlMillis ? `TTL ${znode.ttlMillis} ms` : znode.kind);
    const kindLines =
        before && after && kind(before) !== kind(after)
            ? ["@@ Kind @@", "-" + kind(before), "+" + kind(after)]
            : [];
    const all = [...shown, ...aclLines, ...kindLines];
    return all.length === 0
        ? html`<p class="note">${muted("The value is the same.")}</p>`
        : diffLines(all);
}

export const kindBadge = (kind) =>
    kind === "persistent" ? nothing : badge(kind === "ttl" ? "TTL" : kind, "info");
