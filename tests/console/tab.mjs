// One browser tab with the console, used as a person would use it: by roles and labels. It collects script errors,
// violations of the content security policy, failed responses and requests to other origins, and each of them fails the test.

import assert from "node:assert/strict";
import { mkdirSync } from "node:fs";
import { setTimeout as pause } from "node:timers/promises";

const TIMEOUT_MS = Number(process.env.MOLDAU_BROWSER_TIMEOUT_MS ?? 60_000);

/** Repeats a check until it no longer throws, and returns its result. */
export async function eventually(check) {
  for (const deadline = Date.now() + TIMEOUT_MS; ; await pause(50)) {
    try {
      return await check();
    } catch (error) {
      if (Date.now() > deadline) throw error;
    }
  }
}

export class Tab {
  problems = [];
  // A test adds the statuses of the failures that it provokes.
  expectedStatuses = new Set();

  static async create(browser, axeSource, { url, screenshots }) {
    const context = await browser.newContext({ viewport: { width: 1400, height: 900 }, timezoneId: "Europe/Prague",
      reducedMotion: "reduce", permissions: ["clipboard-read", "clipboard-write"] });
    context.setDefaultTimeout(TIMEOUT_MS);
    const tab = Object.assign(new Tab(), { page: await context.newPage(), axeSource, url, screenshots });
    tab.watch();
    return tab;
  }

  watch() {
    const { page, problems } = this;
    page.on("pageerror", (error) => problems.push(`A script failed: ${error.stack}`));
    page.on("dialog", (dialog) => problems.push(`The browser showed a dialog: ${dialog.message()}`));
    page.on("console", (message) => {
      if (!message.text().startsWith("Failed to load resource")) problems.push(`The browser logged: ${message.text()}`);
    });
    page.on("request", (request) => {
      if (!request.url().replace(/^blob:/, "").startsWith(`${this.url}/`)) problems.push(`A request left the gateway: ${request.url()}`);
    });
    page.on("response", (response) => {
      if (response.status() >= 400 && !this.expectedStatuses.has(response.status())) {
        problems.push(`${response.url()} answered with ${response.status()}.`);
      }
    });
  }

  checkProblems() {
    assert.deepEqual(this.problems.splice(0), []);
  }

  /** Calls the gateway without the browser, to prepare a test or to check its effect. */
  async api(method, path, body) {
    const response = await fetch(this.url + path, { method, headers: { "Content-Type": "application/json" },
      ...(body && { body: typeof body === "string" ? body : JSON.stringify(body) }) });
    const text = await response.text();
    assert.ok(response.ok, `${method} ${path}: ${text}`);
    return JSON.parse(text);
  }

  createTopic(name, partitions = 1) {
    return this.api("POST", "/console/api/topics", { name, partitions, replication_factor: 1 });
  }

  produce(topic, records) {
    return this.api("POST", `/v1/topics/${topic}/records?format=records`, records);
  }

  /** Loads the console again, at a page such as topics/orders. */
  async open(route) {
    await this.page.goto("about:blank");
    await this.page.goto(`${this.url}/console/#/${route}`);
    await this.settle();
  }

  async settle() {
    await this.page.locator("h1").waitFor();
    await this.page.locator("[aria-busy=true]").first().waitFor({ state: "detached" });
  }

  /** Returns the open dialog, or else the page. */
  async scope() {
    const dialog = this.page.locator("dialog[open]");
    return (await dialog.count()) ? dialog : this.page;
  }

  async press(name) {
    await (await this.scope()).getByRole("button", { name, exact: true }).first().click();
  }

  async follow(name) {
    await this.page.getByRole("link", { name, exact: true }).first().click();
  }

  /** Sets fields by their labels. A choice is named by its label too, and a checkbox takes a boolean. */
  async fill(values) {
    for (const [label, value] of Object.entries(values)) {
      const control = (await this.scope()).getByLabel(label, { exact: true }).locator("visible=true").first();
      if (typeof value === "boolean") await control.setChecked(value);
      else if (await control.evaluate((element) =>
        element.tagName === "SELECT")) await control.selectOption({ label: value });
      else await control.fill(String(value));
    }
  }

  /** Opens a dialog, fills and submits it, and waits until it has succeeded. */
  async act(opener, values, submit) {
    await this.press(opener);
    await this.fill(values);
    await this.submit(submit);
  }

  async submit(label) {
    await this.press(label);
    await this.page.locator("dialog").waitFor({ state: "detached" });
    await this.settle();
  }

  async sees(text) {
    await this.page.getByText(text).locator("visible=true").first().waitFor();
  }

  /** Returns the texts of a table's column. */
  column(table, title) {
    return this.page.evaluate(([label, wanted]) => {
      const found = [...document.querySelectorAll("table")].find((each) => each.ariaLabel === label);
      const index = [...found?.querySelectorAll("th") ?? []].findIndex((cell) => cell.textContent === wanted);
      return [...found?.querySelectorAll("tbody tr:not(.detail)") ?? []].map((row) => row.cells[index].textContent);
    }, [table, title]);
  }

  hasColumn(table, title, texts) {
    return eventually(async () => assert.deepEqual(await this.column(table, title), texts));
  }

  /** Checks the page with axe and for its width in both themes, and saves its pictures if the run wants them. */
  async audit(name) {
    await this.settle();
    await this.page.evaluate(`window.axe ? undefined : void eval(${JSON.stringify(this.axeSource)})`);
    for (const colorScheme of ["light", "dark"]) {
      await this.page.emulateMedia({ colorScheme });
      const violations = await this.page.evaluate(async () =>
        (await window.axe.run({ preload: false, resultTypes: ["violations"] }))
        .violations.map(({ id, nodes }) => `${id}: ${nodes[0].html.slice(0, 200)} ${nodes[0].failureSummary}`));
      this.problems.push(...violations.map((violation) => `${name}, ${colorScheme}: ${violation}`));
      if (this.screenshots) {
        mkdirSync(this.screenshots, { recursive: true });
        await this.page.screenshot({ path: `${this.screenshots}/${name}-${this.page.viewportSize().width}-${colorScheme}.png` });
      }
    }
    if (await this.page.evaluate(() =>
      document.documentElement.scrollWidth > innerWidth)) this.problems.push(`${name} is wider than the window.`);
  }
}
