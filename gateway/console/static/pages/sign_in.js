// Asks for the credentials with which the gateway authenticates to the brokers.

import { call, session, SESSION_PATH } from "../lib/api.js";
import { fill, h } from "../lib/dom.js";
import { field, input, onSubmit, select, shownFor } from "../lib/forms.js";
import { button, notice } from "../lib/widgets.js";

/** @param {() => unknown} signedIn @param {string} [reason] */
export function signInPage(signedIn, reason) {
  const method = select({ password: "User name and password", token: "OAuth token" });
  const user = input({ required: true, autocomplete: "username", autocapitalize: "none" });
  const password = input({ required: true, type: "password", autocomplete: "current-password" });
  const token = input({ required: true, type: "password" });
  const submit = h("button", "button primary", "Sign in");
  const form = h("form", "card stack");
  const problem = onSubmit(form, submit, async () => {
    const body = method.value === "token" ? { token: token.value.trim() }
      : { user: user.value, password: password.value };
    Object.assign(session, await call("POST", SESSION_PATH, { body }));
    signedIn();
  });
  fill(form,
    h("header", {},
      h("img", { src: "/console/static/images/logo.svg", alt: "", width: 44, height: 44 }),
      h("h1", {}, "Sign in to Moldau"),
      h("p", "muted", "Use your credentials for the cluster. Its ACLs decide what you can see and change.")),
    reason && notice("warning", reason),
    h("div", "stack tight",
      field("Method", method),
      shownFor(method, ["password"], field("User name", user)),
      shownFor(method, ["password"], field("Password", password)),
      shownFor(method, ["token"], field("Token", token))),
    problem, submit, session.anonymous && button("Continue without signing in", signedIn));
  return h("main", "entrance", form);
}
