// Signs the caller in, then loads and draws the view that the URL names.
//
// A view is {title, load(params, previous), render(data, params)}, and may have:
//   refreshMillis(params)      how often it is reloaded while the tab is visible
//   loadExtras(params, data)   slower data, merged in after the first render and not polled
import * as api from "./api.js";
import * as format from "./format.js";
import { html, nothing, render } from "./html.js";
import { installShortcuts } from "./keyboard.js";
import { currentRoute, href, reload } from "./router.js";
import { shell } from "./shell.js";
import { signInPage } from "./sign-in.js";
import clients from "./views/clients.js";
import data from "./views/data.js";
import history from "./views/history.js";
import locks from "./views/locks.js";
import overview from "./views/overview.js";
import sessions from "./views/sessions.js";
import { callout, errorState } from "./widgets.js";

const RETRY_MILLIS = 3000;
const views = { overview, data, history, clients, sessions, locks };

const state = {
    views,
    status: null,
    signInProblem: null,
    // What is on the screen. It stays there until the next route has loaded.
    name: null,
    hash: null,
    params: {},
    data: null,
    extras: {},
    error: null,
    loadedMillis: null,
    isLive: false,
    isLoading: false,
    isPaused: false,
    togglePause() {
        state.isPaused = !state.isPaused;
        if (!state.isPaused) load("poll");
        draw();
    },
    signOut: () => endSignIn(null),
};
let latestLoad = 0;
let pollTimer;

function content() {
    const { data, error } = state;
    if (data) {
        const stale = error
            ? callout(
                  "error",
                  `${format.sentence(error.message)} This page shows the state of ${format.clock(state.loadedMillis)}.`,
              )
            : nothing;
        return html`${stale}${views[state.name].render({ ...data, ...state.extras }, state.params)}`;
    }
    const actions = html`<button @click=${reload}>Try again</button
        ><a class="button" href=${href("overview")}>Overview</a>`;
    return error
        ? html`<div class="card">${errorState(error, actions)}</div>`
        : html`<p class="muted">Loading…</p>`;
}

function draw() {
    const page = api.caller
        ? shell(state, content())
        : signInPage(state.status, state.signInProblem, attemptSignIn);
    render(page, document.getElementById("app"));
}

/** Loads the current route. The reason is "navigate", "reload" or "poll". */
async function load(reason) {
    clearTimeout(pollTimer);
    if (!api.caller) return draw();
    const thisLoad = ++latestLoad;
    const { name, params } = currentRoute();
    const view = Object.hasOwn(views, name) ? views[name] : null;
    const isSameRoute = location.hash === state.hash;
    const previous = reason === "navigate" && name === state.name ? state.data : null;
    const needsExtras = reason !== "poll" || !isSameRoute || state.isLoading || state.error;
    state.isLoading = reason !== "poll";
    if (state.isLoading) draw();

    let result;
    try {
        if (!view) throw new api.ApiError(404, "the console has no such page");
        [result] = await Promise.all([
            view.load(params, previous),
            reason === "poll" || api.refreshCaller(),
        ]);
    } catch (error) {
        if (!(error instanceof api.ApiError)) throw error;
        if (thisLoad !== latestLoad) return;
        if (error.status === 401) return endSignIn(api.EXPIRED);
        result = error;
    }
    if (thisLoad !== latestLoad) return;
    show(name, params, result, isSameRoute);
    if (needsExtras && !state.error && view.loadExtras) await loadExtras(view, thisLoad);
    if (thisLoad !== latestLoad) return;
    state.isLoading = false;
    draw();
    schedulePoll(view?.refreshMillis?.(params));
}

function show(name, params, result, isSameRoute) {
    const isOtherPlace =
        name !== state.name ||
        params.path !== state.params.path ||
        params.after !== state.params.after;
    state.error = result instanceof api.ApiError ? result : null;
    if (!isSameRoute) Object.assign(state, { data: null, extras: {} });
    if (!state.error) Object.assign(state, { data: result, loadedMillis: Date.now() });
    Object.assign(state, {
        name,
        params,
        hash: location.hash,
        isLive: !!views[name]?.refreshMillis?.(params),
    });
    document.title = [params.path ?? params.session, views[name]?.title, "Ensemble"]
        .filter(Boolean)
        .join(" · ");
    draw();
    if (isOtherPlace) {
        scrollTo(0, 0);
        document.querySelector("main").focus({ preventScroll: true });
    }
}

async function loadExtras(view, thisLoad) {
    try {
        const extras = await view.loadExtras(state.params, state.data);
        if (thisLoad === latestLoad) state.extras = extras;
    } catch (error) {
        // Extras report their own failures. An expired permit shows at the next load.
        if (!(error instanceof api.ApiError)) throw error;
    }
}

function schedulePoll(refreshMillis) {
    const isTransient = [0, 429, 503].includes(state.error?.status);
    const delay = isTransient ? RETRY_MILLIS : state.error && !state.data ? 0 : refreshMillis;
    if (delay) {
        pollTimer = setTimeout(
            () => (state.isPaused || document.hidden ? schedulePoll(delay) : load("poll")),
            delay,
        );
    }
}

function endSignIn(problem) {
    api.signOut();
    latestLoad++;
    Object.assign(state, {
        signInProblem: problem,
        name: null,
        hash: null,
        data: null,
        error: null,
    });
    draw();
}

async function attemptSignIn(attempt) {
    try {
        await attempt;
        state.signInProblem = null;
    } catch (error) {
        if (!(error instanceof api.ApiError)) throw error;
        state.signInProblem = format.sentence(error.message);
    }
    await load("reload");
}

/** Removes the secret of a link from the address bar, and returns it. */
function takeLinkSecret() {
    const { name, params } = currentRoute();
    if (params.permit)
        window.history.replaceState(null, "", href(name, { ...params, permit: null }));
    return params.permit;
}

const resume = () => api.resume((permit) => attemptSignIn(api.signIn(permit)));

/** A link that has been used still opens the console if this browser has its permit. */
async function openLink(secret) {
    try {
        await api.signInWithLink(secret);
    } catch (error) {
        await resume();
        if (!api.caller) throw error;
    }
}

addEventListener("hashchange", () => {
    const secret = takeLinkSecret();
    return secret ? attemptSignIn(openLink(secret)) : load("navigate");
});
addEventListener("reload-view", () => load("reload"));
installShortcuts(views);

const linkSecret = takeLinkSecret();
state.status = await api.get("status").catch(() => null);
await attemptSignIn(linkSecret ? openLink(linkSecret) : resume());
