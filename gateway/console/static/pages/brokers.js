// The list of brokers, the traffic between their zones, and the controller quorum.

import { h } from "../lib/dom.js";
import { bytes, number, words } from "../lib/format.js";
import { fromServer, list, table } from "../lib/table.js";
import { card, empty, later, link, meter, muted, pageHead, refreshButton, status, warningsOf } from "../lib/widgets.js";
import { zoneTraffic } from "./zones.js";

/** @import { View } from "../lib/view.js" */
/**
 * @typedef {{id: number, host: string | null, port: number | null, rack: string | null, state: string, leaders: number,
 *   replicas: number, size_bytes: number | null, disk_total_bytes: number | null, disk_usable_bytes: number | null}} Broker
 * @typedef {{id: number, role: string, status: string, address: string | null, end_offset: number | null, lag: number | null}} Voter
 */

/** @param {Broker} broker */
export function brokerStatus({ state }) {
  if (state.includes("fenced")) return status(words(state.replace("fenced", "down")), "bad");
  return status(words(state), state === "up" ? "good" : "warning");
}

/** @param {Broker} broker */
export const addressOf = ({ host, port }) => (host === null ? number(null) : `${host}:${port}`);

/** @param {number | null} total @param {number | null} usable */
export function diskUse(total, usable) {
  if (!total || usable === null) return number(null);
  const used = 1 - usable / total;
  return meter(used, `${Math.round(used * 100)}% of ${bytes(total)}`,
    used > 0.9 ? "bad" : used > 0.8 ? "warning" : "info");
}

/** @type {import("../lib/table.js").Column<Broker>[]} */
export const brokerColumns = [
  { title: "Broker", kind: "nowrap", sort: "id", cell: ({ id }) => link(`Broker ${id}`, ["brokers", id]) },
  { title: "Status", cell: brokerStatus },
  { title: "Address", cell: (broker) => h("span", "mono", addressOf(broker)) },
  { title: "Rack", kind: "nowrap", sort: "rack", cell: ({ rack }) => rack ?? number(null) },
  { title: "Disk", cell: (broker) => diskUse(broker.disk_total_bytes, broker.disk_usable_bytes) },
  { title: "Leaders", kind: "number", sort: "leaders", cell: ({ leaders }) => number(leaders) },
  { title: "Replicas", kind: "number", sort: "replicas", cell: ({ replicas }) => number(replicas) },
  { title: "Size", kind: "number", sort: "size", cell: (broker) => bytes(broker.size_bytes) },
];

/** @type {Record<string, import("../lib/widgets.js").Tone>} */
const VOTER_TONES = { leader: "info", follower: "good", down: "bad", joining: "warning" };

/** @type {import("../lib/table.js").Column<Voter>[]} */
const voterColumns = [
  { title: "Controller", kind: "nowrap", cell: ({ id }) => `Controller ${id}` },
  { title: "Status", cell: (voter) => status(words(voter.status), VOTER_TONES[voter.status] ?? "neutral") },
  { title: "Address", cell: ({ address }) => h("span", "mono", address ?? number(null)) },
  { title: "End offset", kind: "number", cell: (voter) => number(voter.end_offset) },
  { title: "Lag", kind: "number", cell: ({ lag }) => number(lag) },
];

/** @param {View} view */
async function quorum(view) {
  /** @type {{epoch: number | null, members: Voter[], warnings: string[]}} */
  const answer = await view.get("/console/api/quorum");
  const voters = answer.members.filter(({ role }) => role === "controller");
  return [warningsOf(answer), voters.length > 0
    && card("Controller quorum", table("Controllers", voterColumns, voters), muted(`Epoch ${number(answer.epoch)}`))];
}

/** @param {View} view */
export async function show(view) {
  const zones = later(zoneTraffic(view));
  const controllers = later(quorum(view));
  return [
    pageHead("Brokers", { actions: refreshButton() }),
    await list(view, {
      label: "Brokers",
      columns: brokerColumns,
      search: "Search by ID, host or rack",
      load: fromServer(view, "/console/api/brokers"),
      nothing: empty("broker", "No broker is registered", "A broker appears here once it has reached the controllers."),
    }),
    zones,
    controllers,
  ];
}
