// Numbers, times and paths as text. An unknown value is a dash.

const NONE = "–";
const whole = new Intl.NumberFormat("en", { maximumFractionDigits: 0 });
const fraction = new Intl.NumberFormat("en", { maximumFractionDigits: 1 });
const short = new Intl.NumberFormat("en", { notation: "compact", maximumSignificantDigits: 3 });

export const number = (n) => (n == null ? NONE : (Math.abs(n) < 10 ? fraction : whole).format(n));

export const compact = (n) => (n == null ? NONE : short.format(n));

export const count = (n, noun) => `${number(n)} ${noun}${n === 1 ? "" : "s"}`;

export const signed = (n, format = number) => (n < 0 ? "−" : "+") + format(Math.abs(n));

export function bytes(n) {
    if (n == null) return NONE;
    const power = Math.min(4, Math.floor(Math.log2(Math.max(n, 1)) / 10));
    return `${number(n / 1024 ** power)} ${["B", "KiB", "MiB", "GiB", "TiB"][power]}`;
}

export function duration(millis) {
    if (millis == null) return NONE;
    if (millis < 1000) return `${number(millis)} ms`;
    if (millis < 120_000) return `${number(millis / 1000)} s`;
    if (millis < 7_200_000) return `${Math.floor(millis / 60_000)} min`;
    if (millis < 172_800_000) return `${Math.floor(millis / 3_600_000)} h`;
    return `${Math.floor(millis / 86_400_000)} days`;
}

export function ago(millis, nowMillis = Date.now()) {
    if (!millis) return NONE;
    const seconds = Math.round((nowMillis - millis) / 1000);
    return seconds < 1 ? "just now" : `${duration(seconds * 1000)} ago`;
}

/** Returns the local time of day, with the date unless that is today. */
export function clock(millis, fractionalSecondDigits) {
    if (!millis) return NONE;
    const date = new Date(millis);
    const isToday = date.toDateString() === new Date().toDateString();
    return date.toLocaleString("en", {
        ...(isToday ? {} : { year: "numeric", month: "short", day: "numeric" }),
        hourCycle: "h23",
        hour: "2-digit",
        minute: "2-digit",
        second: "2-digit",
        fractionalSecondDigits,
    });
}

/** Formats a message from the server as a sentence. */
export const sentence = (text) =>
    text.replace(/^[a-z](?![a-z]*[.:][a-z])/, (c) => c.toUpperCase()).replace(/([^.?!])$/, "$1.");

export const parentPath = (path) => path.slice(0, path.lastIndexOf("/")) || "/";

export const lastName = (path) => path.slice(path.lastIndexOf("/") + 1) || "/";

export const childPath = (parent, name) => (parent === "/" ? "" : parent) + "/" + name;

export const isAtOrBelow = (path, root) => path === root || path.startsWith(childPath(root, ""));

/** Normalizes a typed path: a slash at the start, and none at the end. */
export const typedPath = (text) => "/" + text.trim().replace(/^\/+|\/+$/g, "");
