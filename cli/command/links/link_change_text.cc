#include "cli/command/links/link_change_text.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

#include "cli/command/context.h"
#include "cli/command/links/link_layout.h"
#include "cli/text/shared.h"
#include "common/cli/table.h"

namespace cli {

namespace {

std::string preview_size_text(const proto::PreviewLinkReply::Topic& topic) {
  if (!topic.has_bytes()) return "unknown";
  return (topic.lacks_remote_bytes() ? "at least " : "") + human_bytes(topic.bytes());
}

std::string preview_size_text(const proto::PreviewLinkReply& preview) {
  std::int64_t sum = 0;
  bool is_partial = false;
  for (const auto& topic : preview.topics()) {
    if (!topic.skipped_because().empty()) continue;
    sum += std::clamp<std::int64_t>(topic.bytes(), 0, INT64_MAX - sum);
    is_partial = is_partial || !topic.has_bytes() || topic.lacks_remote_bytes();
  }
  if (is_partial && sum == 0) return "unknown";
  return (is_partial ? "at least " : "") + human_bytes(sum);
}

std::string preview_tiers_text(const proto::PreviewLinkReply::Topic& topic) {
  if (topic.is_tiered_at_source()) return topic.is_tiered_here() ? "both" : "source";
  return topic.is_tiered_here() ? "here" : "no";
}

std::string preview_acls_text(const proto::PreviewLinkReply& preview, bool color) {
  if (preview.acls().empty()) return "";
  std::string text = "\n" + bold("ACLs", color) + "\n";
  for (const std::string& acl : preview.acls()) text += link_paragraph(acl);
  const int more = preview.acl_count() - preview.acls_size();
  return more > 0 ? text + link_paragraph(fmt::format("There are {} more.", more)) : text;
}

}  // namespace

std::string link_preview_text(const proto::PreviewLinkReply& preview, const proto::LinkRecord& link,
                              const LinkTextStyle& style) {
  Table table({{"TOPIC"}, {"PARTITIONS", true}, {"RECORDS", true}, {"SIZE", true}, {"TIERED"}});
  NamesByReason skipped;
  std::vector<std::string> names;
  std::int64_t partitions = 0;
  double records = 0;  // The source's numbers may be too large for a sum of integers.
  for (const auto& topic : preview.topics()) {
    if (!topic.skipped_because().empty()) {
      skipped[{"topic", topic.skipped_because()}].push_back(topic.name());
      continue;
    }
    names.push_back(topic.name());
    partitions += topic.partitions();
    records += static_cast<double>(topic.records());
    table.add({topic.name(), std::to_string(topic.partitions()), human_count(topic.records()),
               preview_size_text(topic), preview_tiers_text(topic)});
  }
  const auto listed = [&](const std::vector<std::string>& all) {
    return all.empty() ? "0" : fmt::format("{} ({})", all.size(), first_names(all, style.wide));
  };
  Facts facts;
  facts.add("Source cluster", preview.source_cluster_id());
  facts.add("Topics", style.wide ? std::to_string(names.size()) : listed(names));
  facts.add("Partitions", human_count(partitions));
  facts.add("Records to copy",
            human_count(static_cast<std::int64_t>(std::clamp(records, 0.0, 9e18))));
  facts.add("Replica size", preview_size_text(preview));
  facts.add("Groups", link.groups().empty()
                          ? "not copied; add --groups '*' to copy their offsets"
                          : listed({preview.groups().begin(), preview.groups().end()}));
  facts.add("ACLs", link.acls() ? human_count(preview.acl_count()) : "not copied");
  std::string text = facts.draw(style.color);
  if (style.wide && !table.empty()) text += "\n" + table.draw(style.color);
  if (style.wide) text += preview_acls_text(preview, style.color);
  if (!skipped.empty())
    text += "\n" + bold("Skipped", style.color) + "\n" + reasons_text(skipped, style.wide);
  NamesByReason missing;
  for (const auto& each : preview.missing_permissions()) {
    missing[{each.operation() + " on " + each.resource(), "needed for " + each.needed_for()}]
        .push_back(each.name());
  }
  if (!missing.empty()) {
    text += "\n" + bold("Permissions that are missing at the source", style.color) + "\n" +
            reasons_text(missing, style.wide);
  }
  if (!preview.warnings().empty()) text += "\n" + bold("Warnings", style.color) + "\n";
  for (const std::string& warning : preview.warnings()) text += link_paragraph(warning);
  return text;
}

std::string reversed_topics_text(const proto::PreviewLinkReply& preview, bool color) {
  Table table({{"TOPIC"}, {"RECORDS-TO-DISCARD", true}, {"RECORDS-TO-COPY", true}});
  for (const auto& topic : preview.topics()) {
    if (topic.is_reversed())
      table.add(
          {topic.name(), human_count(topic.discarded_records()), human_count(topic.records())});
  }
  if (table.empty()) return "";
  return "These topics become mirrors, and discard the records that never reached the source:\n" +
         table.draw(color) +
         "A partition of a compacted topic may be copied again as a whole.\n"
         "Followed groups go back to the source's offsets, or to the first record if it has none.\n"
         "Other groups do not read again the records whose results are discarded.\n"
         "Delete the state directories that Kafka Streams applications have used with this "
         "cluster.\n";
}

std::string failover_text(const admin::LinkDescription& link, const MirrorTopics& topics,
                          bool color) {
  PartitionRows rows;
  std::int64_t lag = 0;
  std::int64_t unknown = 0;
  std::int64_t gaps = 0;
  for (const admin::MirrorTopic* topic : topics) {
    for (const admin::MirrorPartition& each : topic->partitions()) {
      gaps += each.problem() == admin::MirrorPartition::GAP ? 1 : 0;
      rows.emplace_back(topic, &each);
      lag += admin::lag_records(each).value_or(0);
      unknown += admin::lag_records(each) ? 0 : 1;
    }
  }
  std::ranges::sort(rows, {}, [](const auto& row) {
    return std::tuple(-admin::lag_records(*row.second).value_or(INT64_MAX),
                      std::string_view(row.first->name()), row.second->partition());
  });
  const std::size_t total = rows.size();
  rows.resize(std::min(total, kLinkRowsMax));
  std::string summary = fmt::format(
      "The mirrors lack {} that the source is known to have, and all that it has accepted since "
      "the last contact.",
      counted(lag, "record"));
  if (gaps > 0)
    summary +=
        fmt::format(" They also lack the records in the gap of {}.", counted(gaps, "partition"));
  if (unknown > 0)
    summary += fmt::format(" The lag of {} is unknown.", counted(unknown, "partition"));
  if (link.link().groups().empty()) {
    summary += " The link copies no group offsets.";
  } else if (const auto age_ms = admin::groups_age_ms(link)) {
    summary += fmt::format(
        " The groups' offsets were read {}{} ago, so consumers repeat what they have read since.",
        link.sync().may_be_delayed_longer() ? "at least " : "",
        human_span(*age_ms + link.sync().offsets_delay_ms()));
  } else {
    summary +=
        " It is unknown when the groups' offsets were last read, and whether their configs differ.";
  }
  if (!link.link().groups().empty())
    summary +=
        " Groups cannot repeat records that the source has deleted, and do not go back for a "
        "mirror "
        "that was added or resynced. Exactly-once applications repeat records too, so their state "
        "may count some twice.";
  return mirror_partition_table(rows, color) + rows_left_out(total, "partitions", "--json") + "\n" +
         link_paragraph(summary, "");
}

std::optional<std::string> failover_warning(const proto::LinkRecord& link) {
  if (link.reverse()) {
    return "warning: the reversal has not caught up, so groups may skip records whose results it "
           "has "
           "discarded. Before they start, move them back with `moldau group seek` to a time before "
           "the "
           "previous failover";
  }
  if (link.groups_ahead_since() == 0) return std::nullopt;
  return std::string("warning: ") + kGroupsAheadWarning;
}

std::int64_t open_transactions_of(const MirrorTopics& topics) {
  std::int64_t count = 0;
  for (const admin::MirrorTopic* topic : topics) count += topic->open_transactions();
  return count;
}

std::string aborts_sentence(const MirrorTopics& topics) {
  const std::int64_t count = open_transactions_of(topics);
  return count == 0 ? "" : fmt::format(" This aborts {}.", counted(count, "open transaction"));
}

std::vector<std::string> groups_active_at_source(const admin::LinkDescription& link,
                                                 const MirrorTopics& topics) {
  std::set<std::string> selected;
  for (const admin::MirrorTopic* topic : topics) selected.insert(topic->name());
  std::vector<std::string> names;
  for (const auto& group : link.sync().active_groups()) {
    if (std::ranges::any_of(group.topics(), [&](auto& each) { return selected.contains(each); }))
      names.push_back(group.name());
  }
  return names;
}

std::vector<std::string> moved_groups(const admin::LinkDescription& link) {
  std::vector<std::string> names;
  for (const auto& group : link.sync().groups()) {
    if (group.state() == proto::LinkSyncStatus::Group::MOVED) names.push_back(group.name());
  }
  return names;
}

std::string resync_text(const MirrorTopics& topics) {
  using Partition = admin::MirrorPartition;
  constexpr std::pair<Partition::Problem, const char*> kEffects[] = {
      {Partition::TRUNCATED,
       "These mirrors discard the records that the source has lost. Those of compacted topics,\n"
       "and those whose message says so, may discard all their records, and copy the source's\n"
       "partition again. Groups then read it again:\n"},
      {Partition::GAP,
       "These mirrors discard all their records, and continue at the source's first one. Those\n"
       "that have lost a segment may keep the records before it, and groups read the rest "
       "again:\n"},
      {Partition::MISSED_TOMBSTONES,
       "These mirrors discard all their records, and copy the source's partition again:\n"}};
  std::string text;
  for (const auto& [problem, effect] : kEffects) {
    NamesByReason reasons;
    for (const admin::MirrorTopic* topic : topics) {
      for (const Partition& each : topic->partitions()) {
        if (each.problem() != problem) continue;
        reasons[{"partition", each.message()}].push_back(
            fmt::format("{}-{}", topic->name(), each.partition()));
      }
    }
    if (!reasons.empty()) text += effect + reasons_text(reasons, true);
  }
  return text;
}

std::string unfinished_text(const proto::AlterMirrorsReply& reply) {
  NamesByReason reasons;
  for (const auto& topic : reply.topics()) {
    if (topic.outcome() == proto::AlterMirrorsReply::DONE) continue;
    const bool is_refused = topic.outcome() == proto::AlterMirrorsReply::REFUSED;
    reasons[{is_refused ? "refused" : "waiting for", topic.reason()}].push_back(topic.name());
  }
  return reasons_text(reasons, false);
}

}  // namespace cli
