// The list of cluster links.

import { codeBlock } from "../lib/code.js";
import { h } from "../lib/dom.js";
import { duration, number, words } from "../lib/format.js";
import { fromServer, list } from "../lib/table.js";
import { copyButton, empty, link, muted, pageHead, refreshButton, status } from "../lib/widgets.js";

/**
 * @typedef {{source: string[], source_cluster_id: string | null, credentials: string | null, topics: string[],
 *   exclude_topics: string[], groups: string[], exclude_groups: string[], acls: boolean, forward_writes: boolean,
 *   throttle_bytes_per_second: number | null, reverse: boolean}} LinkSettings
 * @typedef {{lag_records: number | null, lag_ms: number | null}} Lag
 * @typedef {Lag & {name: string, state: string, topic_count: number, promoted_count: number,
 *   partitions_with_problems: number, settings: LinkSettings}} LinkSummary
 */

/** It covers links, topics and groups. @type {Record<string, import("../lib/widgets.js").Tone>} */
const STATE_TONES = { "caught-up": "good", mirroring: "good", "in-sync": "good", starting: "info",
  "catching-up": "info", promoting: "info", resyncing: "warning", paused: "warning", behind: "warning",
  problem: "bad" };
const CREATE = "moldau link create old --source kafka.example:9092 --topics '*' --groups '*'";

/** @param {{state: string}} row */
export const stateBadge = ({ state }) => status(words(state), STATE_TONES[state] ?? "neutral");

/** @param {number | null} milliseconds */
export const span = (milliseconds) => (milliseconds ? duration(milliseconds) : number(milliseconds));

/** @param {string} command */
export const commandBlock = (command) =>
  h("div", "command", codeBlock("Command", command), copyButton("Copy the command", () => command));

/** @type {import("../lib/table.js").Column<LinkSummary>[]} */
const columns = [
  { title: "Name", kind: "name", sort: "name", cell: ({ name }) => link(name, ["links", name]) },
  { title: "State", cell: stateBadge },
  { title: "Source", kind: "name", cell: ({ settings: { source } }) =>
    [h("span", "mono", source[0]), source.length > 1 && muted(` and ${source.length - 1} more`)] },
  { title: "Topics", kind: "number", cell: ({ topic_count: total }) => number(total) },
  { title: "Promoted", kind: "number", cell: ({ promoted_count: promoted }) => number(promoted) },
  { title: "Lag in records", kind: "number", cell: ({ lag_records: records }) => number(records) },
  { title: "Lag in time", kind: "number", cell: ({ lag_ms: milliseconds }) => span(milliseconds) },
];

/** @param {import("../lib/view.js").View} view */
export async function show(view) {
  const nothing = h("div");
  /** @param {{supported: boolean}} answer */
  const explain = ({ supported }) => nothing.replaceChildren(supported
    ? empty("link", "There are no links", "This command starts to mirror another cluster:", commandBlock(CREATE))
    : empty("link", "This cluster cannot have links", "Links need Moldau with feature version 7 or later."));
  return [
    pageHead("Cluster links", {
      about: "A link mirrors topics, group offsets and ACLs from another cluster into this one.",
      actions: refreshButton(),
    }),
    await list(view, { label: "Cluster links", columns, nothing,
      load: fromServer(view, "/console/api/links", [], explain) }),
  ];
}
