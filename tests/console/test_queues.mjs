// Visits the pages of a share group, whose records the test holds over HTTP, and those of a Streams group.

import assert from "node:assert/strict";
import { eventually } from "./tab.mjs";

const GROUP = "/console/api/groups/workers";
const QUEUE = "/v1/topics/jobs/queues/workers";

/** Receives the next record, and returns the body that settles it. */
function receive(tab) {
  return eventually(async () =>
    ({ receipts: [(await tab.api("POST", `${QUEUE}/receive?limit=1&wait=1s`)).records[0].receipt] }));
}

const queues = {
  async "a share group shows who holds what, and redrives its dead letters"(tab) {
    await tab.api("POST", `${QUEUE}/reject`, await receive(tab));
    await tab.api("POST", `${QUEUE}/release`, await receive(tab));
    const held = await receive(tab);
    await eventually(async () => assert.ok((await tab.api("GET", GROUP)).dead_letter_error));
    await tab.open("groups");
    await tab.fill({ Type: "Share" });
    await tab.hasColumn("Consumer groups", "Name", ["workers"]);
    await tab.follow("workers");
    await tab.sees("1 record cannot be archived");
    await tab.sees("Oldest record");
    await tab.hasColumn("Offsets", "Delayed", ["1"]);
    await tab.follow("In flight");
    await tab.hasColumn("Records in flight", "State", ["Archiving", "Delayed", "Acquired"]);
    await tab.api("POST", `${QUEUE}/acknowledge`, held);
    await tab.audit("share_group");

    await tab.api("POST", "/console/api/topics",
      { name: "dlq.jobs", partitions: 1, configs: { "errors.deadletterqueue.group.enable": "true" } });
    await eventually(async () => assert.equal((await tab.api("GET", GROUP)).dead_letters.remaining, 1));
    await tab.open("groups/workers");
    await tab.act("Redrive", {}, "Redrive");
    await tab.sees("The redrive sent 1 record.");
    await tab.hasColumn("Offsets", "End offset", ["4"]);
  },

  async "a share group's configs and start offsets can be changed"(tab) {
    await tab.open("groups/workers/configs");
    await tab.act("Edit share.delivery.count.limit", { Value: 3 }, "Save");
    await tab.sees("The config share.delivery.count.limit was saved.");
    await tab.follow("Offsets");
    await tab.press("Reset offsets");
    await tab.fill({ "Reset to": "An offset", Offset: 2 });
    await tab.press("Preview");
    await tab.hasColumn("Preview", "New offset", ["2"]);
    await tab.submit("Reset 1 partition");
    await tab.hasColumn("Offsets", "Start offset", ["2"]);
  },

  async "a Streams group shows its tasks and its topology"(tab) {
    await tab.open("groups/totals/members");
    await tab.hasColumn("Members", "Active tasks", ["0_0"]);
    await tab.audit("streams_group");
    await tab.follow("Topology");
    await tab.hasColumn("Topology", "Changelogs", ["totals-store-changelog"]);
  },
};

export const groups = { queues };
