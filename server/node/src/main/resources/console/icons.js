// Line icons on a grid of 20 by 20, each a single SVG path.
import { html } from "./html.js";

const CIRCLE = "M10 2.5a7.5 7.5 0 1 0 0 15 7.5 7.5 0 0 0 0-15z";
const PATHS = {
    overview: "M3 3h6v8H3zM12 3h5v4h-5zM12 10h5v7h-5zM3 14h6v3H3z",
    data: "M3 3h6v4H3zM11 8.5h6v3h-6zM11 14h6v3h-6zM6 7v8.5h5M6 10h5",
    history: "M3 10a7 7 0 1 0 2.2-5.1L3 7M3 3v4h4M10 6.5V10l2.5 2",
    clients: "M2 10h3.5L8 4l4 12 2.5-6H18",
    sessions: "M7 2.5V6M13 2.5V6M4.5 6h11v3.5a5.5 5.5 0 0 1-11 0zM10 15v3",
    locks: "M4.5 9h11v8h-11zM7 9V6a3 3 0 0 1 6 0v3",
    folder: "M2.5 4.5h5l2 2h8v9h-15z",
    file: "M5 2.5h6.5l3.5 3.5v11.5H5zM11 2.5v4h4",
    ok: CIRCLE + "M6.8 10.2l2.2 2.2 4.2-4.6",
    info: CIRCLE + "M10 9.5v4M10 6.5v.1",
    warning: "M10 3 2.2 16.5h15.6zM10 8.2v3.6M10 14.2v.1",
    error: CIRCLE + "M10 6.2v4.3M10 13.5v.1",
    search: "M9 3.5a5.5 5.5 0 1 0 0 11 5.5 5.5 0 0 0 0-11zM13 13l4 4",
    plus: "M10 4v12M4 10h12",
    edit: "M3.5 16.5l.8-3.5L14 3.3 16.7 6 7 15.7zM12 5.3 14.7 8",
    trash: "M3.5 5.5h13M8 5.5V3h4v2.5M5 5.5l.8 11.5h8.4L15 5.5",
    undo: "M7 3.5 3 7.5l4 4M3 7.5h9.5a4.5 4.5 0 0 1 0 9H9",
    download: "M10 3v10M6 9.5l4 4 4-4M4 17h12",
    refresh: "M17 10a7 7 0 1 1-2.2-5.1L17 7M17 3v4h-4",
    pause: "M7 4.5v11M13 4.5v11",
    play: "M6 4l10 6-10 6z",
    theme: "M16.5 11.5a7 7 0 1 1-8-8 6 6 0 0 0 8 8z",
    keyboard: "M2 5h16v10H2zM5.5 8.5h.1M8.5 8.5h.1M11.5 8.5h.1M14.5 8.5h.1M7 12h6",
    exit: "M8 3.5H4v13h4M8.5 10H17M14 6.5l3.5 3.5-3.5 3.5",
    next: "M8 5l5 5-5 5",
    eye: "M2 10s3-5.5 8-5.5 8 5.5 8 5.5-3 5.5-8 5.5S2 10 2 10zM10 8a2 2 0 1 0 0 4 2 2 0 0 0 0-4z",
};

export const icon = (name) =>
    html`<svg class="icon" viewBox="0 0 20 20" aria-hidden="true"><path d=${PATHS[name]} /></svg>`;
