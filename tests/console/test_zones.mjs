// Looks at the traffic between zones. setup_zones.py starts the processes.

import assert from "node:assert/strict";

async function openAs(tab, user, password) {
  await tab.open("brokers");
  await tab.fill({ "User name": user, Password: password });
  await tab.press("Sign in");
}

const zones = {
  async "traffic is shown by cause, and a consumer without a zone by its client ID"(tab, { password, clientId }) {
    await openAs(tab, "viewer", password);
    await tab.hasColumn("Traffic by zone", "Cause", ["Consume", "Produce", "Replicate"]);
    const cells = async (title) => (await tab.column("Traffic by zone", title)).map((text) => /^[1-9].*B\/s$/.test(text));
    assert.deepEqual(await cells("Between zones"), [true, false, false]);
    assert.deepEqual(await cells("Within a zone"), [false, false, false]);
    assert.deepEqual(await cells("Zone unknown"), [true, true, false]);
    assert.ok((await tab.column("Consumers without a zone", "Client ID")).includes(clientId));
    assert.ok(!(await tab.column("Consumers without a zone", "Client ID")).includes("far"));
    await tab.audit("zones");
  },

  async "a user who may not describe the cluster gets no client IDs"(tab, { password }) {
    await openAs(tab, "guest", password);
    await tab.sees("Your permissions hide some values");
    const answer = await tab.page.evaluate(async () => (await fetch("/console/api/zones")).json());
    assert.deepEqual([answer.causes, answer.consumers_without_rack], [[], []]);
    assert.match(answer.denials[0], /Describe on the cluster/);
  },
};

export const groups = { zones };
