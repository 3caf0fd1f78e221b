// Templates. lit-html inserts every value as a text node or an attribute value, never as markup.
import { html as litHtml } from "./lib/lit-html.js";

export { nothing, render } from "./lib/lit-html.js";

// Control characters other than tab and newline, and characters that are invisible or reorder text.
const HIDDEN = /[^\P{Cc}\t\n]|[\u00ad\u061c\u200b\u200e\u200f\u2028-\u202e\u2060-\u206f\ufeff]/gu;

/** Replaces hidden characters by escapes, so that one name cannot pose as another. */
export function visible(text) {
    return text.replace(HIDDEN, (c) => "\\u" + c.charCodeAt(0).toString(16).padStart(4, "0"));
}

/** The template tag of all views. It passes each string through `visible`. */
export function html(strings, ...values) {
    return litHtml(strings, ...values.map((v) => (typeof v === "string" ? visible(v) : v)));
}
