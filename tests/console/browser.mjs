// Runs the console's tests in Chromium for run.py. It prints the names of all tests, and then answers each line of its
// input with one line. Every test gets a browser context of its own.
//
// usage: node browser.mjs CHROMIUM PACKAGES LOGS

import { createRequire } from "node:module";
import { createInterface } from "node:readline";
import { Tab } from "./tab.mjs";
import * as administration from "./test_administration.mjs";
import * as connect from "./test_connect.mjs";
import * as links from "./test_links.mjs";
import * as pages from "./test_pages.mjs";
import * as queues from "./test_queues.mjs";
import * as records from "./test_records.mjs";
import * as safety from "./test_safety.mjs";
import * as tiers from "./test_tiers.mjs";

const [executablePath, packages, logs] = process.argv.slice(2);
const require = createRequire(`${packages}/`);
const groups = { ...pages.groups, ...administration.groups, ...records.groups, ...safety.groups, ...links.groups,
  ...connect.groups, ...queues.groups, ...tiers.groups };
const browser = await require("playwright-core").chromium.launch({
  executablePath,
  args: ["--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking",
    "--disable-component-update", "--disable-sync"],
});

async function run({ group, name, ...options }) {
  const tab = await Tab.create(browser, require("axe-core").source, options);
  try {
    const note = await groups[group][name](tab, options);
    tab.checkProblems();
    return { note };
  } catch (error) {
    const path = `${logs}/${group}_${name.replace(/\W+/g, "_")}.png`;
    await tab.page.screenshot({ path }).catch(() => {});
    return { error: [error.stack, ...tab.problems, `The page's picture is ${path}.`].join("\n") };
  } finally {
    await tab.page.context().close();
  }
}

console.log(JSON.stringify(Object.fromEntries(Object.entries(groups).map(([group, tests]) =>
  [group, Object.keys(tests)]))));
for await (const line of createInterface({ input: process.stdin })) console.log(JSON.stringify(await run(JSON.parse(line))));
await browser.close();
