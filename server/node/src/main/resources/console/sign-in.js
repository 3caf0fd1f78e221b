// The page for a visitor without credentials.
import * as api from "./api.js";
import { html, nothing } from "./html.js";
import { badge, callout } from "./widgets.js";

/**
 * @param status the reply of /v1/status, which needs no credentials
 * @param attempt receives the promise of a sign-in
 */
export function signInPage(status, problem, attempt) {
    const withPassword = (event) => {
        event.preventDefault();
        const { user, password } = event.target.elements;
        attempt(api.signInWithPassword(user.value, password.value));
    };
    // A browser treats only HTTPS and loopback as secure. Elsewhere it must not send a password.
    const passwordForm = isSecureContext
        ? html`<form class="stack" @submit=${withPassword}>
              <label class="field"
                  >User<input name="user" required autocomplete="username"
              /></label>
              <label class="field"
                  >Password<input name="password" type="password" autocomplete="current-password"
              /></label>
              <button class="primary">Sign in</button>
              <p class="muted">
                  These are ZooKeeper digest credentials. You see the znodes whose ACLs name you.
              </p>
          </form>`
        : callout("info", "Passwords are accepted only over HTTPS or on the member's own host.");
    return html`<main class="sign-in">
        <div class="brand"><img src="logo.svg" alt="" />Ensemble</div>
        <section class="card stack">
            <h1>Sign in</h1>
            <div role="alert">${problem ? callout("error", problem) : nothing}</div>
            <p>Open the link that one of these commands prints:</p>
            <pre class="code">
ensemble console
kubectl ensemble console NAME</pre>
            <div class="divider">or</div>
            ${passwordForm}
            ${
                location.protocol === "https:"
                    ? html`<button @click=${() => attempt(api.signIn("x509"))}>
                          Use a client certificate
                      </button>`
                    : nothing
            }
        </section>
        ${
            status?.myid
                ? html`<p class="muted">
                      Member ${status.myid} · ${status.role} · version ${status.version}
                      ${status.serving ? badge("serving", "ok") : badge("not serving", "error")}
                  </p>`
                : nothing
        }
    </main>`;
}
