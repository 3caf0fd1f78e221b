// <time-chart .lines .format>: lines over time, drawn by uPlot. Each line is {myid, times, values}.
import { clock } from "./format.js";
import { html, nothing, render } from "./html.js";
import uPlot from "./lib/uplot.js";

const HEIGHT = 150;
const COLORS = 7;
const MIN_SPAN_SECONDS = 60;

const colorVariable = (myid) => `var(--series-${(myid + COLORS - 1) % COLORS})`;

/** The dot in a member's color. */
export const memberDot = (myid) =>
    html`<i class="dot" .style=${`background: ${colorVariable(myid)}`}></i>`;

class TimeChart extends HTMLElement {
    #plot = null;
    #lines = [];
    #key = null;
    #tooltip = document.createElement("div");
    #sizeObserver = new ResizeObserver(() => this.#draw());

    set lines(lines) {
        this.#lines = lines;
        if (this.isConnected) this.#draw();
    }

    connectedCallback() {
        this.#tooltip.className = "tooltip";
        this.#sizeObserver.observe(this);
    }

    disconnectedCallback() {
        this.#sizeObserver.disconnect();
        this.#plot?.destroy();
        this.#plot = this.#key = null;
    }

    /** Resolves a CSS color for the canvas, which supports neither variables nor themes. */
    #resolve(color) {
        this.style.color = color;
        return getComputedStyle(this).color;
    }

    #draw() {
        if (this.#lines.length === 0) return;
        const data = uPlot.join(this.#lines.map((l) => [l.times.map((t) => t / 1000), l.values]));
        const key = [
            this.clientWidth,
            this.#resolve("var(--border)"),
            ...this.#lines.map((l) => l.myid),
        ].join();
        if (key === this.#key) {
            this.#plot.setData(data);
            return;
        }
        this.#key = key;
        this.#plot?.destroy();
        this.#plot = new uPlot(this.#options(), data, this);
        this.#plot.over.append(this.#tooltip);
    }

    #options() {
        const [text, grid] = ["var(--muted)", "var(--border)"].map((color) => this.#resolve(color));
        const axis = {
            stroke: () => text,
            font: `11px ${getComputedStyle(this).fontFamily}`,
            ticks: { show: false },
        };
        const series = this.#lines.map(({ myid }) => ({
            stroke: this.#resolve(colorVariable(myid)),
            fill: this.#resolve(colorVariable(myid))
                .replace("rgb(", "rgba(")
                .replace(")", ", 0.06)"),
            width: 1.75,
            points: { show: false },
        }));
        return {
            width: this.clientWidth,
            height: HEIGHT,
            padding: [8, 20, 0, 0],
            legend: { show: false },
            cursor: { y: false, drag: { x: false }, sync: { key: "overview" } },
            scales: {
                x: { range: (_, min, max) => [Math.min(min, max - MIN_SPAN_SECONDS), max] },
                y: { range: (_, min, max) => uPlot.rangeNum(0, Math.max(max ?? 0, 1), 0.1, true) },
            },
            axes: [
                {
                    ...axis,
                    size: 26,
                    space: 48,
                    grid: { show: false },
                    values: (_, ticks, i, space, step) =>
                        ticks.map((t) => clock(t * 1000).slice(-8, step < 60 ? undefined : -3)),
                },
                {
                    ...axis,
                    size: 56,
                    space: 28,
                    grid: { stroke: grid, width: 1 },
                    values: (_, ticks) => ticks.map(this.format),
                },
            ],
            series: [{}, ...series],
            hooks: { setCursor: [(plot) => this.#showValues(plot)] },
        };
    }

    #showValues({ cursor: { idx, left }, data, over }) {
        this.#tooltip.classList.toggle("left", left > over.clientWidth / 2);
        this.#tooltip.hidden = idx == null;
        const row = ({ myid }, i) =>
            html`<div>
                ${memberDot(myid)} Member ${myid} <b>${this.format(data[i + 1]?.[idx])}</b>
            </div>`;
        render(
            idx == null
                ? nothing
                : html`<small>${clock(data[0][idx] * 1000)}</small>${this.#lines.map(row)}`,
            this.#tooltip,
        );
    }
}

customElements.define("time-chart", TimeChart);
