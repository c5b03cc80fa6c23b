// The recent traffic between zones by its cause, and the consumers that send no zone.

import { h } from "../lib/dom.js";
import { bytes, number, words } from "../lib/format.js";
import { table } from "../lib/table.js";
import { card, muted, warningsOf } from "../lib/widgets.js";

/**
 * @typedef {{cause: string, same?: number, other?: number, unknown?: number}} Cause
 * @typedef {{client_id: string, bytes_per_second: number}} Consumer
 */

/** @param {number | undefined} value */
const byteRate = (value) => (value === undefined ? number(null) : `${bytes(value)}/s`);

/** @type {import("../lib/table.js").Column<Cause>[]} */
const causeColumns = [
  { title: "Cause", kind: "nowrap", cell: ({ cause }) => words(cause) },
  { title: "Between zones", kind: "number", cell: ({ other }) => byteRate(other) },
  { title: "Within a zone", kind: "number", cell: ({ same }) => byteRate(same) },
  { title: "Zone unknown", kind: "number", cell: ({ unknown }) => byteRate(unknown) },
];

/** @type {import("../lib/table.js").Column<Consumer>[]} */
const consumerColumns = [
  { title: "Client ID", kind: "name", cell: ({ client_id: id }) => (id ? h("span", "mono", id) : muted("None")) },
  { title: "Fetched", kind: "number", cell: (consumer) => byteRate(consumer.bytes_per_second) },
];

/** Returns nothing for a cluster without racks. @param {import("../lib/view.js").View} view */
export async function zoneTraffic(view) {
  /** @type {{causes: Cause[], consumers_without_rack: Consumer[], warnings: string[], denials?: string[]}} */
  const answer = await view.get("/console/api/zones");
  const { causes, consumers_without_rack: consumers } = answer;
  return [
    // The page already says that permissions hide some values.
    !answer.denials?.length && warningsOf(answer),
    causes.length > 0 && card("Traffic by zone", table("Traffic by zone", causeColumns, causes),
      muted("Producers and share groups cannot send their zone.")),
    consumers.length > 0 && card("Consumers without a zone", table("Consumers without a zone", consumerColumns, consumers),
      muted("Set client.rack in these consumers.")),
  ];
}
