// Requests to the member's admin port, and the credentials for them.

const STORAGE_KEY = "ensemble.authorization";
const TIMEOUT_MILLIS = 60_000;

export const EXPIRED = "Your access has expired, or the member has restarted. Sign in again.";

/** A failed request. The status is 0 if the member did not reply. */
export class ApiError extends Error {
    constructor(status, message) {
        super(message);
        this.status = status;
    }
}

// A permit survives a reload of its tab. A password is kept in memory only.
let authorization = sessionStorage.getItem(STORAGE_KEY);

/** The reply of /v1/caller; null while signed out. */
export let caller = null;

export const seesClients = () => caller.access !== "limited";

/** Returns the parameters that have a value as a query string, with its question mark. */
export function queryString(parameters) {
    const given = Object.entries(parameters).filter(([, value]) => value != null && value !== "");
    const text = new URLSearchParams(given).toString().replaceAll("%2F", "/");
    return text && "?" + text;
}

async function request(route, options, credentials = authorization) {
    let response, text;
    try {
        // Relative, so that the console also works behind a proxy with a path prefix.
        response = await fetch("../v1/" + route, {
            ...options,
            headers: credentials ? { Authorization: credentials } : {},
            signal: AbortSignal.timeout(TIMEOUT_MILLIS),
        });
        text = await response.text();
    } catch {
        throw new ApiError(
            0,
            "The member does not reply. It may have stopped, or the port forward has ended.",
        );
    }
    const isJson = response.headers.get("Content-Type") === "application/json";
    if (!response.ok || !isJson) {
        throw new ApiError(response.status, isJson ? JSON.parse(text).reason : text.trim());
    }
    return JSON.parse(text);
}

export const get = (route, parameters = {}) => request(route + queryString(parameters));

export const post = (route, body) => request(route, { method: "POST", body: JSON.stringify(body) });

/** Turns an ApiError into the result `{error}`, for a part of a view that can fail on its own. */
export function orError(promise) {
    return promise.catch((error) => {
        if (!(error instanceof ApiError) || error.status === 401) throw error;
        return { error };
    });
}

export async function signIn(credentials) {
    caller = await request("caller", {}, credentials);
    authorization = credentials;
    if (credentials.startsWith("digest ")) {
        sessionStorage.removeItem(STORAGE_KEY);
    } else {
        sessionStorage.setItem(STORAGE_KEY, credentials);
    }
}

export function signInWithPassword(user, password) {
    // A header holds bytes, and fetch takes one character for each.
    const bytes = new TextEncoder().encode(`${user}:${password}`);
    return signIn("digest " + String.fromCharCode(...bytes));
}

/** Exchanges the secret of a link, which works only once. */
export async function signInWithLink(secret) {
    const credentials = "Bearer " + encodeURIComponent(secret);
    const { token } = await request("permits:exchange", { method: "POST" }, credentials);
    await signIn("Bearer " + token);
}

export function signOut() {
    authorization = caller = null;
    sessionStorage.removeItem(STORAGE_KEY);
}

/** Reloads the caller's permissions, which a configuration change can alter. */
export async function refreshCaller() {
    const current = await request("caller");
    if (authorization) caller = current;
}

// A link that is opened in a new tab gets the permit from the other tabs of the same origin.
const otherTabs = new BroadcastChannel("ensemble-console");
otherTabs.addEventListener("message", ({ data }) => {
    if (data.wantsPermit && caller && authorization.startsWith("Bearer ")) {
        otherTabs.postMessage({ permit: authorization });
    }
});

/** Signs in with the stored permit. Without one, calls `onPermit` if another tab offers its own. */
export async function resume(onPermit) {
    if (authorization) {
        return signIn(authorization).catch((error) => {
            if (error.status !== 401) throw error;
            signOut();
            throw new ApiError(401, EXPIRED);
        });
    }
    otherTabs.addEventListener(
        "message",
        ({ data }) => data.permit && !caller && onPermit(data.permit),
        { once: true },
    );
    otherTabs.postMessage({ wantsPermit: true });
}
