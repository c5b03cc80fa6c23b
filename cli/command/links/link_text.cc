#include "cli/command/links/link_text.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

#include "cli/command/context.h"
#include "cli/command/links/link_change_text.h"
#include "cli/command/links/link_layout.h"
#include "cli/text/shared.h"
#include "common/cli/table.h"

namespace cli {
namespace {

using admin::LinkDescription;
using admin::MirrorPartition;
using admin::MirrorTopic;
using LinkGroup = proto::LinkSyncStatus::Group;

std::string patterns_text(const google::protobuf::RepeatedPtrField<std::string>& included,
                          const google::protobuf::RepeatedPtrField<std::string>& excluded) {
  return fmt::format("{}{}{}", fmt::join(included, ","), excluded.empty() ? "" : " but not ",
                     fmt::join(excluded, ","));
}

std::string link_facts_text(const LinkDescription& link, bool color) {
  const proto::LinkRecord& settings = link.link();
  const admin::LinkSummary summary = admin::summarize(link);
  Facts facts;
  facts.add("Link", settings.name() + (settings.reverse() ? " (reverse)" : ""));
  facts.add("State", std::string(admin::name_of(summary.state)));
  facts.add("Source", fmt::format("{}", fmt::join(settings.source(), ",")));
  if (!settings.credentials().empty()) facts.add("Credentials", settings.credentials());
  if (summary.lag_records) {
    facts.add("Lag", fmt::format("{}, {}", counted(*summary.lag_records, "record"),
                                 human_span(summary.lag_ms)));
  }
  facts.add("Topics",
            fmt::format("{} mirrored, {} promoted (matching {})",
                        link.topics_size() - summary.promoted_count, summary.promoted_count,
                        patterns_text(settings.topics(), settings.excluded_topics())));
  facts.add("Groups",
            settings.groups().empty()
                ? "not copied"
                : fmt::format("{} followed, {} behind, {} (matching {})", link.sync().group_count(),
                              link.sync().groups_behind(),
                              admin::groups_age_ms(link)
                                  ? "read " + human_span(admin::groups_age_ms(link)) + " ago"
                                  : "not read yet",
                              patterns_text(settings.groups(), settings.excluded_groups())));
  facts.add("ACLs", settings.acls() ? fmt::format("{} copied", link.acl_count()) : "not copied");
  if (settings.tier_mirrors()) facts.add("Mirrors", "tiered, unless they are compacted");
  facts.add("Writes to mirrors", settings.forward_writes() ? "forwarded to the source" : "refused");
  if (settings.bytes_per_second() > 0)
    facts.add("Throttle", human_bytes(settings.bytes_per_second()) + "/s for each broker");
  return facts.draw(color);
}

std::string mirror_note(const MirrorTopic& topic) {
  std::vector<std::string> notes;
  if (topic.partitions_with_problems() > 0)
    notes.push_back(counted(topic.partitions_with_problems(), "problem"));
  if (topic.skipped_offsets() > 0)
    notes.push_back(counted(topic.skipped_offsets(), "offset") + " deleted before the copy");
  if (topic.partitions_unknown() > 0)
    notes.push_back(counted(topic.partitions_unknown(), "partition") + " not reported");
  if (topic.open_transactions() > 0)
    notes.push_back(counted(topic.open_transactions(), "open transaction"));
  return joined(notes);
}

// If the table must be cut, it keeps the topics that need attention.
std::string mirror_table(const LinkDescription& link, const LinkTextStyle& style) {
  std::vector<const MirrorTopic*> topics;
  for (const MirrorTopic& topic : link.topics()) topics.push_back(&topic);
  if (!style.wide && topics.size() > kLinkRowsMax) {
    std::ranges::sort(topics, {}, [](const MirrorTopic* topic) {
      return std::tuple(admin::is_promoted(*topic), -topic->partitions_with_problems(),
                        -topic->partitions_unknown(), -topic->lag_records(),
                        std::string_view(topic->name()));
    });
    topics.resize(kLinkRowsMax);
  }
  Table table(
      {{"TOPIC"}, {"STATE"}, {"PARTITIONS", true}, {"LAG", true}, {"LAG-TIME", true}, {"NOTE"}});
  bool has_notes = false;
  for (const MirrorTopic* topic : topics) {
    const bool has_lag = !admin::is_promoted(*topic) && admin::has_known_lag(*topic);
    const std::string note = admin::is_promoted(*topic) ? "" : mirror_note(*topic);
    has_notes = has_notes || !note.empty();
    table.add({topic->name(), std::string(admin::name_of(admin::state_of(*topic))),
               std::to_string(topic->partition_count()),
               has_lag ? human_count(topic->lag_records()) : "-",
               has_lag ? human_span(topic->lag_ms()) : "-", note});
  }
  if (!has_notes) table.remove_column("NOTE");
  if (table.empty()) return "";
  const auto total = static_cast<std::size_t>(link.topics_size());
  return "\n" + table.draw(style.color) +
         (style.wide ? "" : rows_left_out(total, "topics", "--wide"));
}

std::string link_group_table(const LinkDescription& link, const LinkTextStyle& style) {
  Table table({{"GROUP"}, {"STATE"}, {"MEMBERS-AT-SOURCE", true}, {"BEHIND-ON"}});
  std::int64_t shown = 0;
  for (const LinkGroup& group : link.sync().groups()) {
    if (!style.wide && std::cmp_greater_equal(shown, kLinkRowsMax)) break;
    ++shown;
    table.add({group.name(), std::string(admin::name_of(group.state())),
               std::to_string(group.source_members()),
               first_names({group.topics().begin(), group.topics().end()}, style.wide)});
  }
  if (table.empty()) return "";
  if (link.sync().groups_behind() == 0) table.remove_column("BEHIND-ON");
  const std::int64_t more = link.sync().group_count() - shown;
  return "\n" + table.draw(style.color) +
         (more > 0 ? fmt::format("... and {} more groups\n", more) : "");
}

std::string problem_paragraph(const std::string& link, const MirrorTopic& topic,
                              const std::vector<const MirrorPartition*>& partitions,
                              const LinkTextStyle& style) {
  const MirrorPartition& first = *partitions.front();
  NamesByReason messages;
  for (const MirrorPartition* each : partitions) {
    messages[{"partition", each->message()}].push_back(
        fmt::format("{}-{}", topic.name(), each->partition()));
  }
  const std::string command = admin::command_for(link, topic.name(), first);
  return fmt::format(
      "\n{}\n{}{}",
      bold(fmt::format("Topic {} has the problem \"{}\"", escape_control(topic.name()),
                       admin::name_of(first.problem())),
           style.color),
      reasons_text(messages, style.wide),
      command.empty() ? "" : "    " + command + style.connection + "\n");
}

}  // namespace

std::string link_list_text(const proto::DescribeLinksReply& links, bool color) {
  Table table({{"NAME"},
               {"STATE"},
               {"SOURCE"},
               {"TOPICS", true},
               {"PROMOTED", true},
               {"LAG", true},
               {"LAG-TIME", true}});
  for (const LinkDescription& link : links.links()) {
    const admin::LinkSummary summary = admin::summarize(link);
    table.add({link.link().name(), std::string(admin::name_of(summary.state)),
               fmt::format("{}", fmt::join(link.link().source(), ",")),
               std::to_string(link.topics_size()), std::to_string(summary.promoted_count),
               count_or_dash(summary.lag_records), human_span(summary.lag_ms)});
  }
  return table.draw(color);
}

std::string link_status_text(const LinkDescription& link, const LinkTextStyle& style) {
  std::string text = link_facts_text(link, style.color) + mirror_table(link, style);
  PartitionRows rows;
  for (const MirrorTopic& topic : link.topics()) {
    if (!style.wide || admin::is_promoted(topic)) continue;
    for (const MirrorPartition& each : topic.partitions()) rows.emplace_back(&topic, &each);
  }
  if (!rows.empty()) text += "\n" + mirror_partition_table(rows, style.color);
  text += link_group_table(link, style);
  if (link.link().groups_ahead_since() != 0 &&
      !std::ranges::all_of(link.topics(), admin::is_promoted))
    text += "\n" + link_paragraph(kGroupsAheadWarning, "");
  if (!link.sync().offsets_held_by().empty())
    text += "\n" + link_paragraph(link.sync().offsets_held_by(), "");
  NamesByReason skipped;
  for (const auto& each : link.sync().skipped())
    skipped[{each.kind(), each.reason()}].push_back(each.name());
  if (!skipped.empty())
    text += "\n" + bold("Skipped", style.color) + "\n" + reasons_text(skipped, style.wide);
  return text + link_problems_text(link, style);
}

std::string link_problems_text(const LinkDescription& link, const LinkTextStyle& style) {
  std::string text;
  for (const std::string& error : admin::summarize(link).errors) text += link_paragraph(error);
  if (!text.empty()) text = "\n" + bold("The link has errors", style.color) + "\n" + text;
  std::size_t count = 0;
  for (const MirrorTopic& topic : link.topics()) {
    std::map<MirrorPartition::Problem, std::vector<const MirrorPartition*>> by_problem;
    for (const MirrorPartition& each : topic.partitions()) {
      if (each.problem() != MirrorPartition::NONE && !admin::is_promoted(topic))
        by_problem[each.problem()].push_back(&each);
    }
    for (const auto& [problem, partitions] : by_problem) {
      if (++count <= kLinkRowsMax || style.wide)
        text += problem_paragraph(link.link().name(), topic, partitions, style);
    }
  }
  return text + (style.wide ? "" : rows_left_out(count, "problems", "--wide"));
}

}  // namespace cli
