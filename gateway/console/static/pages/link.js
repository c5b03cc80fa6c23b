// One cluster link: its lag, its problems, its topics and groups, and the commands that change it.

import { path } from "../lib/api.js";
import { h } from "../lib/dom.js";
import { bytes, count, number, words } from "../lib/format.js";
import { icon } from "../lib/icons.js";
import { fromServer, inMemory, list } from "../lib/table.js";
import { card, empty, facts, later, link, muted, pageHead, refreshButton, stats, status, tabs,
  warningsOf } from "../lib/widgets.js";
import { commandBlock, span, stateBadge } from "./links.js";

/** @import { Column } from "../lib/table.js" */
/** @import { View } from "../lib/view.js" */
/**
 * @typedef {{topic: string, partition: number, problem: string, message: string | null,
 *   command: string | null}} Problem
 * @typedef {{name: string, state: string, source_members: number, topics: string[]}} Group
 * @typedef {{kind: string, name: string, reason: string}} Skipped
 * @typedef {import("./links.js").Lag & {name: string, state: string, partition_count: number,
 *   partitions_with_problems: number, partitions_unknown: number}} Mirror
 * @typedef {import("./links.js").LinkSummary & {errors: string[], problems: Problem[], groups: Group[],
 *   skipped: Skipped[], group_count: number, groups_behind: number, groups_age_ms: number | null, acl_count: number,
 *   warnings: string[]}} Link
 */

const SHOWN_PROBLEM_COUNT = 8;
const SHOWN_TOPIC_COUNT = 3;
const TABS = { topics: "Topics", groups: "Groups", skipped: "Skipped", settings: "Settings", commands: "Commands" };

/** @param {Mirror} mirror */
const isPromoted = ({ state }) => state === "promoted" || state === "failed-over";

/** @param {Mirror} mirror */
function mirrorState(mirror) {
  if (isPromoted(mirror)) return stateBadge(mirror);
  const { partitions_with_problems: problems, partitions_unknown: unknown } = mirror;
  return [problems > 0 ? status(count(problems, "problem"), "bad") : stateBadge(mirror),
    unknown > 0 && h("small", {}, `The lag of ${count(unknown, "partition")} is unknown.`)];
}

/** @type {Column<Mirror>[]} */
const topicColumns = [
  { title: "Name", kind: "name", sort: "name", cell: ({ name }) => link(name, ["topics", name]) },
  { title: "State", cell: mirrorState },
  { title: "Partitions", kind: "number", cell: ({ partition_count: total }) => number(total) },
  { title: "Lag in records", kind: "number", sort: "lag",
    cell: (row) => number(isPromoted(row) ? null : row.lag_records) },
  { title: "Lag in time", kind: "number", sort: "lag_time", cell: (row) => span(isPromoted(row) ? null : row.lag_ms) },
];

/** @type {Column<Group>[]} */
const groupColumns = [
  { title: "Name", kind: "name", cell: ({ name }) => link(name || "(empty name)", ["groups", name]) },
  { title: "State", cell: stateBadge },
  { title: "Members at the source", kind: "number", cell: ({ source_members: members }) => number(members) },
  { title: "Behind on", kind: "name", cell: ({ topics }) => [
    topics.slice(0, SHOWN_TOPIC_COUNT).join(", ") || number(null),
    topics.length > SHOWN_TOPIC_COUNT && muted(` and ${number(topics.length - SHOWN_TOPIC_COUNT)} more`)] },
];

/** @type {Column<Skipped>[]} */
const skippedColumns = [
  { title: "Name", kind: "name", cell: ({ name }) => name },
  { title: "Kind", cell: ({ kind }) => (kind === "acl" ? "ACL" : words(kind)) },
  { title: "Reason", kind: "name", cell: ({ reason }) => reason },
];

/** A broker's message has its commands in backticks. @param {string} message */
const withCode = (message) => message.split("`").map((part, index) => (index % 2 ? h("span", "mono", part) : part));

/** @param {string} title @param {string | null} message @param {string | null} command */
function finding(title, message, command) {
  return h("div", "finding bad", icon("warning"),
    h("div", {}, h("h3", {}, title), h("p", "muted", withCode(message ?? "")), command && commandBlock(command)));
}

/** @param {Link} it */
function problemsCard({ name, errors, problems, partitions_with_problems: total }) {
  const more = total - Math.min(problems.length, SHOWN_PROBLEM_COUNT);
  return (errors.length > 0 || problems.length > 0) && card("Problems", [
    errors.slice(0, SHOWN_PROBLEM_COUNT).map((error) => finding("The link cannot use its source", error, null)),
    problems.slice(0, SHOWN_PROBLEM_COUNT).map(({ topic, partition, problem, message, command }) =>
      finding(`Partition ${partition} of ${topic}: ${words(problem).toLowerCase()}`, message, command)),
    more > 0 && finding(`Problems in ${count(more, "more partition")}`, "This command lists them all.",
      `moldau link status ${name} --wide`),
  ]);
}

/** @param {string[]} included @param {string[]} excluded */
function patterns(included, excluded) {
  if (!included.length) return "Not copied";
  return [h("span", "mono", included.join(", ")),
    excluded.length > 0 && [", but not ", h("span", "mono", excluded.join(", "))]];
}

/** @param {Link} it */
function settingsCard({ settings }) {
  const throttle = settings.throttle_bytes_per_second;
  return h("div", "card", facts([
    ["Source", h("span", "mono", settings.source.join(", "))],
    ["Source's cluster ID", h("span", "mono", settings.source_cluster_id ?? "Not known yet")],
    ["Credentials", settings.credentials ?? "None"],
    ["Topics", patterns(settings.topics, settings.exclude_topics)],
    ["Groups", patterns(settings.groups, settings.exclude_groups)],
    ["ACLs", settings.acls ? "Copied" : "Not copied"],
    ["Writes to mirrors", settings.forward_writes ? "Forwarded to the source" : "Refused"],
    ["Throttle", throttle ? `${bytes(throttle)} per second for each broker` : "None"],
    ["Reverse link", settings.reverse ? "Yes" : "No"],
  ]));
}

/** @param {Link} it */
function commandsCard({ name, state }) {
  const commands = state === "promoted" ? [["delete", "Delete the link once all consumers have moved here."]] : [
    ["verify", "Compare the records, offsets, groups, configs and ACLs with the source."],
    ["promote", "Make the topics writable once the producers have left the source. No record is lost."],
    ["failover", "Make the topics writable at once if the source is lost. The command first says what may be missing."],
    state === "paused" ? ["resume", "Continue to copy."] : ["pause", "Stop copying until the link is resumed."],
  ];
  return card("Commands", commands.map(([verb, about]) => h("div", "finding info", icon("info"),
    h("div", {}, h("h3", {}, words(verb)), h("p", "muted", about), commandBlock(`moldau link ${verb} ${name}`)))));
}

/** @param {View} view @param {Link} it @param {string} tab */
async function tabContent(view, it, tab) {
  if (tab === "settings") return settingsCard(it);
  if (tab === "commands") return commandsCard(it);
  if (tab === "skipped") {
    return list(view, { label: "Skipped", columns: skippedColumns, search: "Search names",
      load: inMemory(() => it.skipped, ({ name }) => name),
      nothing: empty("good", "Nothing is skipped", "The link copies everything that its patterns match.") });
  }
  if (tab === "groups") {
    const legend = it.groups_age_ms !== null && muted([`The offsets were read ${span(it.groups_age_ms || 1)} ago.`,
      it.group_count > it.groups.length
        && ` The list has ${number(it.groups.length)} of ${count(it.group_count, "group")}.`]);
    return list(view, { label: "Groups", columns: groupColumns, search: "Search groups", actions: legend,
      load: inMemory(() => it.groups, ({ name }) => name),
      nothing: empty("group", "No group is followed",
        "A group appears if it matches and has offsets of a mirrored topic.") });
  }
  return list(view, { label: "Topics", columns: topicColumns, search: "Search topics",
    load: fromServer(view, path`/console/api/links/${it.name}/topics`),
    nothing: empty("topic", "No topic is mirrored",
      "A topic appears a few seconds after the source has one that matches.") });
}

/** @param {View} view */
export async function show(view) {
  /** @type {Link} */
  const it = await view.get(path`/console/api/links/${view.parts[1]}`);
  const tab = Object.hasOwn(TABS, view.parts[2] ?? "") ? view.parts[2] : "topics";
  return [
    pageHead(it.name, {
      back: ["Cluster links", ["links"]],
      badges: stateBadge(it),
      about: ["The source is ", h("span", "mono", it.settings.source.join(", ")), "."],
      actions: refreshButton(),
    }),
    warningsOf(it),
    stats([
      ["Lag in records", number(it.lag_records)],
      ["Lag in time", span(it.lag_ms)],
      ["Topics promoted", `${number(it.promoted_count)} of ${number(it.topic_count)}`],
      ["Groups behind", `${number(it.groups_behind)} of ${number(it.group_count)}`],
      ["ACLs copied", number(it.acl_count)],
    ]),
    problemsCard(it),
    tabs(["links", it.name], TABS, tab),
    later(tabContent(view, it, tab)),
  ];
}
