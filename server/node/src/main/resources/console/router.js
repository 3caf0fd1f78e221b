// The state of every view is in the URL's fragment, as in #/data?path=/app&tab=acl.
import { queryString } from "./api.js";

export function currentRoute() {
    const [, name, query] = location.hash.match(/^#?\/?([^?]*)\??(.*)$/);
    return { name: name || "overview", params: Object.fromEntries(new URLSearchParams(query)) };
}

export const href = (name, params = {}) => `#/${name}${queryString(params)}`;

/** Returns the link to the current view with some parameters changed, on its first page. */
export function hrefWith(changes) {
    const { name, params } = currentRoute();
    return href(name, { ...params, after: null, ...changes });
}

/** Reloads the current view, for example after a write. */
export const reload = () => dispatchEvent(new Event("reload-view"));

export function navigate(target) {
    if (target === location.hash) {
        reload();
    } else {
        location.hash = target;
    }
}
