// Modal dialogs and short notices.
import { ApiError } from "./api.js";
import { sentence } from "./format.js";
import { html, nothing, render, visible } from "./html.js";
import { callout } from "./widgets.js";

let toastTimer;

export function toast(text) {
    const element = document.getElementById("toast");
    element.textContent = visible(text);
    clearTimeout(toastTimer);
    toastTimer = setTimeout(() => (element.textContent = ""), 6000);
}

/**
 * A modal dialog. `content()` returns `{title, body, submit}`, where `submit` is absent or
 * `{label, isDanger, isDisabled, action(form)}`. Call `draw` when its content changes.
 */
export class Dialog {
    #element = document.createElement("dialog");
    #content;
    #error = null;
    isBusy = false;

    constructor(content) {
        this.#content = content;
        this.#element.setAttribute("aria-labelledby", "dialog-title");
        this.#element.addEventListener("close", () => this.#element.remove());
    }

    open() {
        document.body.append(this.#element);
        this.draw();
        this.#element.showModal();
        return this.#element;
    }

    get isOpen() {
        return this.#element.open;
    }

    close() {
        this.#element.close();
    }

    /** Runs requests with the submit button disabled, and shows their failure. */
    async run(action) {
        this.isBusy = true;
        this.#error = null;
        this.draw();
        try {
            await action();
        } catch (error) {
            if (!(error instanceof ApiError)) throw error;
            this.#error = sentence(error.message);
            if (!this.isOpen) toast(this.#error);
        } finally {
            this.isBusy = false;
            this.draw();
        }
    }

    draw() {
        const { title, body, submit } = this.#content();
        const onSubmit = (event) => {
            event.preventDefault();
            if (submit && !submit.isDisabled && !this.isBusy)
                this.run(() => submit.action(event.target));
        };
        render(
            html`<form @submit=${onSubmit} aria-busy=${this.isBusy}>
                <h2 id="dialog-title">${title}</h2>
                <div class="stack">
                    ${body}
                    <div role="alert">${this.#error ? callout("error", this.#error) : nothing}</div>
                </div>
                <footer class="actions">
                    <button type="button" @click=${() => this.close()}>
                        ${submit ? "Cancel" : "Close"}
                    </button>
                    ${
                        submit
                            ? html`<button
                                  class=${submit.isDanger ? "danger solid" : "primary"}
                                  ?disabled=${submit.isDisabled || this.isBusy}
                              >
                                  ${submit.label}
                              </button>`
                            : nothing
                    }
                </footer>
            </form>`,
            this.#element,
        );
    }
}
