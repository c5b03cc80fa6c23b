// Calls the gateway's APIs, and holds the session.

/**
 * @typedef {{authentication: boolean, anonymous: boolean, user: string | null, read_only: boolean, version: string}} Session
 */
/** @typedef {Record<string, string | string[] | number | boolean | null | undefined>} Query */
/**
 * @typedef {object} Options
 * @property {Query} [query] Empty values are left out.
 * @property {unknown} [body] A string is JSON text already, and is sent as it is.
 * @property {AbortSignal} [signal]
 * @property {Record<string, string>} [headers]
 */

export const SESSION_PATH = "/console/api/session";

/** @type {Session} */
export const session = { authentication: false, anonymous: true, user: null, read_only: true, version: "" };

export class ApiError extends Error {
  /** @param {string} message @param {number} status It is 0 if the gateway did not answer. */
  constructor(message, status) {
    super(message);
    this.status = status;
  }
}

/** @param {unknown} error */
export const messageOf = (error) => (error instanceof Error ? error.message : String(error));

/**
 * A tag for template strings that escapes each value as one segment of a path.
 * @param {TemplateStringsArray} parts @param {...(string | number)} values
 */
export function path(parts, ...values) {
  // A browser would resolve such a segment, also an escaped one, and so address something else.
  const unusable = values.find((value) => ["", ".", ".."].includes(String(value)));
  if (unusable !== undefined) throw new ApiError(`A browser cannot address the name "${unusable}". Use the command line.`, 400);
  return String.raw(parts, ...values.map((value) => encodeURIComponent(value)));
}

/** Returns the query with its question mark, or an empty string. @param {Query} query */
export function queryText(query) {
  const text = Object.entries(query)
    .flatMap(([name, values]) => [values].flat()
      .filter((value) => (value ?? "") !== "" && value !== false)
      .map((value) => `${encodeURIComponent(name)}=${encodeURIComponent(String(value))}`))
    .join("&");
  return text && `?${text}`;
}

/**
 * Returns a successful response, and throws an ApiError for any other. When the session has ended, it also sends the
 * event `signedout` to the window.
 * @param {string} method @param {string} target @param {Options} [options]
 */
export async function send(method, target, { query = {}, body, signal, headers } = {}) {
  const hasBody = body !== undefined;
  const response = await fetch(target + queryText(query), {
    method,
    signal,
    headers: { "X-Moldau-Console": "1", ...headers, ...(hasBody && { "Content-Type": "application/json" }) },
    ...(hasBody && { body: typeof body === "string" ? body : JSON.stringify(body) }),
  }).catch((error) => {
    throw signal?.aborted ? error : new ApiError("The gateway does not answer. Check that it is running.", 0);
  });
  if (response.ok) return response;
  if (response.status === 401 && target !== SESSION_PATH) dispatchEvent(new Event("signedout"));
  const failure = await response.json().catch(() => null);
  throw new ApiError(failure?.message ?? `The gateway answered with the status ${response.status}.`, response.status);
}

/** @param {string} method @param {string} target @param {Options} [options] @returns {Promise<any>} */
export async function call(method, target, options) {
  const text = await (await send(method, target, options)).text();
  return text ? JSON.parse(text) : null;
}
