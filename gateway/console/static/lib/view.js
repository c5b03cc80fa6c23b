// The state of a page is in the URL's fragment, as in #/topics/orders/records?from=oldest.

import { call, queryText } from "./api.js";

/** @import { Query } from "./api.js" */

/** @param {(string | number)[]} parts @param {Query} [query] */
export function href(parts, query = {}) {
  return `#/${parts.map((part) => encodeURIComponent(part)).join("/")}${queryText(query)}`;
}

/** @param {(string | number)[]} parts @param {Query} [query] */
export function go(parts, query) {
  const target = href(parts, query);
  if (target === location.hash) refresh();
  else location.hash = target;
}

/** Loads the page again, and keeps the old content in view until the new one is there. */
export function refresh() {
  dispatchEvent(new Event("refresh"));
}

/** @param {string} part */
function decode(part) {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}

/** One visit of a page. Its signal aborts when the user leaves, which cancels its requests. */
export class View {
  /** @param {AbortSignal} signal */
  constructor(signal) {
    const [route, ...query] = location.hash.replace(/^#\/?/, "").split("?");
    this.parts = route.split("/").map(decode);
    this.query = Object.fromEntries(new URLSearchParams(query.join("?")));
    this.signal = signal;
  }

  /** @param {string} target @param {Query} [query] */
  get(target, query) {
    return call("GET", target, { query, signal: this.signal });
  }

  /** Writes state to the URL without loading the page again. @param {Record<string, string>} changes */
  remember(changes) {
    Object.assign(this.query, changes);
    if (!this.signal.aborted) history.replaceState(null, "", href(this.parts, this.query));
  }
}
